using Predastore.Actors.Remotes;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>Lists the buckets of a remote. Throws <see cref="RemoteStoreException"/>.</summary>
internal sealed class RemoteBuckets(RemoteConnection connection)
{
    private const int ListBytesMax = 32 << 20, PagesMax = 100;

    // Others report a constant time, or that of the last change of a setting, as Amazon does.
    private bool _hasTrueTimes;

    /// <inheritdoc cref="Actors.Migration.IMigrationSource.ListCreationTimesAsync"/>
    public async Task<IReadOnlyDictionary<string, long>> ListCreationTimesAsync(CancellationToken cancel)
    {
        try
        {
            SortedDictionary<string, long> buckets = await ListAsync(cancel);
            return _hasTrueTimes ? buckets : [];
        }
        catch (RemoteStoreException)
        {
            // The key may be limited to some buckets.
            return new Dictionary<string, long>();
        }
    }

    /// <summary>The bucket names, each with its creation time in milliseconds.</summary>
    public async Task<SortedDictionary<string, long>> ListAsync(CancellationToken cancel)
    {
        var buckets = new SortedDictionary<string, long>(StringComparer.Ordinal);
        string? token = null;
        for (int page = 0; page < PagesMax; page++)
        {
            RemoteCall call = new RemoteCall("/") { BytesMax = ListBytesMax }.With("continuation-token", token);
            RemoteResponse response = await connection.SendAsync(call, cancel);
            if (response is not { IsOk: true, Document: { Name: "ListAllMyBucketsResult" } root })
                throw connection.Refusal(response, "list the buckets");
            _hasTrueTimes = response.IsOfMinio || response["Server"] == "Predastore";
            foreach (XmlNode bucket in root["Buckets"]?.All("Bucket") ?? [])
                buckets[bucket.TextOf("Name") ?? ""] = HttpDate.TryParseIso(bucket.TextOf("CreationDate"), out long ms) ? ms : 0;
            if ((token = root.TextOf("ContinuationToken")) is null or "")
                return buckets;
        }

        throw connection.Unusable("returns a bucket list that never ends. Name the buckets with --bucket");
    }
}
