using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>Replaces the data of a replica that is corrupt at the target. The version keeps its id and its locks.</summary>
internal static class TargetRepair
{
    /// <summary>
    /// At the source: sends the object or part that contains a piece. True if the target can read it afterwards.
    /// </summary>
    public static async Task<bool> SendAsync(
        IReplicationStore store, IReplicationPeer peer, ReplicationView view, ReplicationRepair repair, CancellationToken cancel)
    {
        ReplicationPiece piece = repair.Piece;
        try
        {
            return await new StoredVersion(store, view.Bucket!, piece.Version)
                .UseAsync(piece.Part, 0, long.MaxValue, StreamAsync, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is VersionGoneException or StoreException { Failure: StoreFailure.Damaged })
        {
            return false;
        }

        async Task<bool> StreamAsync(Stream bytes, long length, CancellationToken token)
        {
            using var body = new ReplicationBody(bytes, view.ThrottleAsync);
            var request = new ReplicationRequest { Repair = repair, BodyBytes = (ulong)length + ReplicationBody.TrailerBytes };
            return (await peer.CallAsync(request, body, token).ConfigureAwait(false)).Same;
        }
    }

    /// <summary>At the target. Readable data is replaced only if the ETag proves it wrong and the new data right.</summary>
    public static async Task<ReplicationResponse> ReceiveAsync(
        IReplicationStore store, ReplicationKeyRow key, BucketRow bucket, ReplicationRequest request, Stream body,
        CancellationToken cancel)
    {
        if (request.Repair.Piece is not { Version: { Position: not null } name } piece || store.FeatureLevel < Feature.DataRepair)
            throw ReplicationReceiver.Malformed("it names no version to repair");

        var query = new GetVersion { Bucket = bucket.Name, Key = name.Key, VersionId = VersionId.Format(name) };
        (query.PartNumber, query.WithData) = (piece.Part, true);
        QueryResult found = await store.QueryAsync(new Query { GetVersion = query }, cancel).ConfigureAwait(false);
        Part? part = piece.Part > 0 ? found.Parts.FirstOrDefault() : null;
        if (found is not { Code: ResultCode.ResultOk, Version: { } row } || found.Bucket.Id != bucket.Id
            || !row.Position.Equals(name.Position) || !(row.Replica || key.Site)
            || (part?.Data ?? found.Data) is not { } data || request.BodyBytes != data.Size + ReplicationBody.TrailerBytes)
            return new ReplicationResponse();
        (bool differs, string etag) = (request.Repair.Differs, part?.Row.Etag ?? row.Etag);
        if (await store.IsReadableAsync(bucket, data, cancel).ConfigureAwait(false))
        {
            var stored = new StoredVersion(store, bucket, row);
            if (!differs || !await MismatchesEtagAsync(stored, piece.Part, etag, cancel).ConfigureAwait(false))
                return new ReplicationResponse { Same = true };

            // The sender chose the ETag. It must not change the content of copies that users have made, and may have locked.
            if (!key.Site && (data.References > 1 || data.Keys.Count > 1 || found.Upload?.References > 1))
                return new ReplicationResponse();
        }

        // The disks may just be offline, and locked versions in other buckets may share the data. So a sender with a replication
        // key for buckets must always match the ETag.
        using var received = new CheckedReplicationBody(body, (long)data.Size);
        using var bytes = new EtagCheckedStream(
            received, (long)data.Size, key.Site && !differs ? null : etag, CheckedReplicationBody.Damaged);
        CommandResult result = await store.ReplaceDataAsync(bucket, data, bytes, cancel).ConfigureAwait(false);
        await store.Audit.NoteAsync(key, VersionAction.VersionRepaired, bucket, row, result).ConfigureAwait(false);
        return new ReplicationResponse { Same = result.Code == ResultCode.ResultOk };
    }

    // The sender's claim is not enough: its own data may be the corrupt copy, or a crafted MD5 collision.
    private static async Task<bool> MismatchesEtagAsync(StoredVersion stored, uint part, string etag, CancellationToken cancel)
    {
        try
        {
            byte[] md5 = await stored.UseAsync(
                part, 0, long.MaxValue,
                (bytes, _, token) => CryptographicOperations.HashDataAsync(HashAlgorithmName.MD5, bytes, token).AsTask(), cancel)
                .ConfigureAwait(false);
            return Convert.ToHexStringLower(md5) != etag;
        }
        catch (VersionGoneException)
        {
            return false;
        }
    }
}
