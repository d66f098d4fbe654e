using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication.S3;

namespace Predastore.Actors.Replication;

/// <summary>
/// Replaces lost data with that of a replica, the reverse of <see cref="TargetRepair"/>. The version keeps its id and its locks.
/// Bytes are stored only if they match the ETag. Where that is no MD5, only the standby is trusted to have the right ones.
/// </summary>
/// <param name="store">This cluster.</param>
/// <param name="openPeer">Connects to another Predastore.</param>
/// <param name="openStore">Connects to a third-party store.</param>
public sealed class SourceRepair(
    IReplicationStore store, Func<RemoteRow, IReplicationPeer> openPeer, Func<RemoteRow, IS3TargetStore> openStore)
{
    private const int Md5Digits = 32;

    /// <summary>Tries each target of the bucket. Null if the data that the entry names was replaced; else why not.</summary>
    /// <exception cref="StoreException">This cluster cannot store the data now.</exception>
    public async Task<string?> RunAsync(DamagedVersion lost, CancellationToken cancel)
    {
        if (lost.Place is DamagePlace.PlaceUpload or DamagePlace.PlaceHistory)
            return lost.Place == DamagePlace.PlaceUpload ? "Open uploads are not replicated." : "It was deleted or overwritten.";
        var query = new GetVersion { Bucket = lost.Bucket, Key = lost.Key, VersionId = lost.VersionId };
        if (await QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false)
            is not { Code: ResultCode.ResultOk, Bucket: { } bucket, Version: { } version })
            return "It was deleted or overwritten.";
        List<string> reasons = [];
        foreach (BucketLink link in bucket.Links.OrderByDescending(link => link.Site))
        {
            try
            {
                await RepairAsync(link, version, lost.Data, cancel).ConfigureAwait(false);
                return null;
            }
            catch (Exception error) when (error is ReplicationException or S3TargetRefusalException)
            {
                reasons.Add($"Remote {link.Remote}: {error.Message}");
            }
        }

        return reasons.Count > 0 ? string.Join(' ', reasons) : "Its bucket is not replicated.";
    }

    private static ReplicationException Unusable(string why) => new(ReplicationFaultKind.Unreadable, why);

    // Null if the bytes need no proof.
    private static string? EtagToMatch(VersionRow version, string etag, bool isStandby)
    {
        bool isMd5 = version is { InnerSeal: null, OldKmsKey: "" } && etag.Length == Md5Digits;
        if (isStandby)
            return isMd5 && !Stamp.IsImported(version.Position) ? etag : null;
        return isMd5 ? etag : throw Unusable("The replica cannot be verified, because the ETag of the object is no MD5.");
    }

    private async Task RepairAsync(BucketLink link, VersionRow version, IEnumerable<DamagedData> lost, CancellationToken cancel)
    {
        byte[] place = KeySchema.PlaceOf(version);
        var list = new ListLinked
        {
            Link = link.Id,
            After = ByteString.CopyFrom(place.AsSpan(..^1)),
            Until = ByteString.CopyFrom(place),
            Uncovered = true,
        };
        QueryResult page = await QueryAsync(new Query { ListLinked = list }, cancel).ConfigureAwait(false);
        if (page is not { Code: ResultCode.ResultOk, Links: { Links: [var stream], Versions: [.., var replicated] } }
            || !replicated.Version.Position.Equals(version.Position))
            throw Unusable("The version or its replication was removed meanwhile.");
        ReplicationView view = ReplicationView.Of(page, stream, page.Bucket, readMs: 0);
        if (stream.Site)
            view.Head.Era = (await QueryAsync(new Query { GetSite = new GetSite() }, cancel).ConfigureAwait(false)).Site.Row.Era;
        foreach (DamagedData data in lost)
            await ReplaceAsync(view, version, replicated.Copy, data, cancel).ConfigureAwait(false);
    }

    private async Task ReplaceAsync(
        ReplicationView view, VersionRow version, S3Replica? copy, DamagedData lost, CancellationToken cancel)
    {
        var query = new GetVersion { Bucket = view.Stream.Bucket, Key = version.Key, VersionId = VersionId.Format(version) };
        (query.PartNumber, query.WithData) = (lost.Part, true);
        QueryResult found = await QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false);
        Part? part = lost.Part > 0 ? found.Parts.FirstOrDefault() : null;
        if ((part?.Data ?? found.Data) is not { } data || data.DataId != lost.DataId
            || !found.Version.Position.Equals(version.Position))
            throw Unusable("The version was removed meanwhile.");

        // The repair of a copy that shares the data, or of another part, has come first.
        if (data.ObjectHash != lost.ObjectHash)
            return;
        string? etag = EtagToMatch(version, part?.Row.Etag ?? version.Etag, view.Stream.Site);
        using IS3TargetStore? thirdParty = view.Remote.Merges ? null : openStore(view.Remote);
        Stream replica = thirdParty is null
            ? ReplicaFetch.Open(openPeer(view.Remote), view, version, lost.Part)
            : await OpenAsync(thirdParty, view.Stream.Target, version, copy, part?.Row, cancel).ConfigureAwait(false);
        await using (replica.ConfigureAwait(false))
        {
            using var bytes = new EtagCheckedStream(
                replica, (long)data.Size, etag, () => Unusable("Its replica has other data."));
            CommandResult result = await store.ReplaceDataAsync(found.Bucket, data, bytes, cancel).ConfigureAwait(false);
            await store.Audit.NoteAsync(null, VersionAction.VersionRepaired, found.Bucket, version, result).ConfigureAwait(false);
            if (result.Code != ResultCode.ResultOk)
                throw Unusable($"Its data was read, but not stored ({result.Code}). {result.Message}".TrimEnd());
        }
    }

    private static async Task<Stream> OpenAsync(
        IS3TargetStore client, string bucket, VersionRow version, S3Replica? copy, PartRow? part, CancellationToken cancel)
    {
        var name = new S3TargetObjectName(bucket, version.Key, copy?.Id is null or "" or VersionId.Null ? null : copy.Id);
        if (await client.HeadAsync(name, cancel).ConfigureAwait(false) is not { DeleteMarker: false } head
            || head.Size != version.Size)
            throw Unusable("It has no replica of this version.");
        return await client.ReadAsync(bucket, head, part, cancel).ConfigureAwait(false);
    }

    private Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => store.QueryAsync(query, cancel);
}
