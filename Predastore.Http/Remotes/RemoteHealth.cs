using Predastore.Actors.Remotes;

namespace Predastore.Http.Remotes;

/// <summary>
/// A key that a listing lacks is taken not to exist. But a MinIO with an offline pool or erasure set often responds with 200 and
/// without the keys of those drives, even on the last page. So a listing counts only if the store was healthy both before and
/// after it. Thread-safe.
/// </summary>
internal sealed class RemoteHealth(RemoteConnection connection)
{
    /// <summary>The start of the keys and prefixes of all probes. No such key exists.</summary>
    public const string ProbePrefix = "predastore-health-probe-";

    // A key belongs to one erasure set of each pool. So many random keys almost certainly reach all sets.
    private const int SetProbes = 64, ProbesAtOnce = 8;

    // A check that followed one page also precedes the next.
    private static readonly TimeSpan CheckLifetime = TimeSpan.FromSeconds(1);

    private static readonly RemoteCall MinioReadQuorum = new("/minio/health/cluster/read");

    private long _healthyAt;
    private volatile bool _failsIncompleteListings;

    /// <summary>Sends a listing request, and returns its response, whatever the status.</summary>
    /// <exception cref="RemoteStoreException">The store is unhealthy, or does not respond.</exception>
    public async Task<RemoteResponse> ListAsync(RemoteCall listing, string bucket, CancellationToken cancel)
    {
        if (Volatile.Read(ref _healthyAt) is var last && (last == 0 || connection.Time.GetElapsedTime(last) > CheckLifetime))
            await RequireAsync(bucket, cancel);
        RemoteResponse response = await connection.SendAsync(listing, cancel);
        if (response.IsOk)
            await RequireAsync(bucket, cancel);
        return response;
    }

    /// <summary>Checks the store by asking for what does not exist, to which all its drives must respond.</summary>
    /// <exception cref="RemoteStoreException">The store is unhealthy, or does not respond.</exception>
    public async Task RequireAsync(string bucket, CancellationToken cancel)
    {
        if (_failsIncompleteListings)
            return;
        long started = connection.Time.GetTimestamp();
        RemoteCall emptyListing = RemoteCall.Of(bucket).With("list-type", "2").With("prefix", $"{NewKey()}/");
        RemoteResponse[] responses = await Task.WhenAll(ProbeAsync(emptyListing), ProbeKeyAsync());
        _failsIncompleteListings = responses[0]["Server"] is "AmazonS3" or "Predastore";

        // The quorum check sees every set. Its failure alone decides nothing, because a proxy may respond in MinIO's place.
        if (responses.Any(one => one.IsOfMinio) && !(await connection.SendAsync(MinioReadQuorum, cancel)).IsOk)
        {
            for (int sent = 0; sent < SetProbes; sent += ProbesAtOnce)
                await Task.WhenAll(Enumerable.Range(0, ProbesAtOnce).Select(_ => ProbeKeyAsync()));
        }

        Volatile.Write(ref _healthyAt, started);

        Task<RemoteResponse> ProbeKeyAsync() => ProbeAsync(RemoteCall.Of(bucket, NewKey()) with { IsHead = true });

        // Other errors, such as that of a limited access key, say nothing about the store.
        async Task<RemoteResponse> ProbeAsync(RemoteCall call)
        {
            RemoteResponse response = await connection.SendAsync(call, cancel);
            if (response.Status is not (408 or 429 or (>= 500 and not 501)))
                return response;
            Volatile.Write(ref _healthyAt, 0);
            throw connection.Unusable($"failed to list the bucket {bucket}: {response.Summary}. "
                + "While it is unhealthy, its listings could lack keys. Check its log, its servers and its drives");
        }
    }

    private static string NewKey() => $"{ProbePrefix}{Guid.NewGuid():N}";
}
