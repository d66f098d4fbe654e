using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>
/// Verifies a version that the bucket still has, and replaces unreadable data with the data from the backup. Only the data record
/// changes and never the version, so a repair works under Object Lock and on a standby, and needs no SSE key. The records
/// of the backup come from the caller and prove nothing, so the new bytes are checked against those of the cluster.
/// </summary>
internal sealed class VersionRepair(
    IReplicationStore store, KeyCache keys, RestoreHead head, RestoreStream stream, BucketRow bucket)
{
    private const int PartsPerPage = 64, Md5Digits = 32;

    // The stream and the store have their own timeouts, and the work outlives the request that started it.
    private static CancellationToken Cancel => CancellationToken.None;

    public async Task<bool> IsReadableAsync(VersionRow version)
        => !await DamagedPartsAsync(version).AnyAsync(Cancel).ConfigureAwait(false);

    /// <summary>Returns true if it repaired something. Either way, the whole version has been read successfully.</summary>
    /// <exception cref="InvalidDataException">It is still unreadable.</exception>
    public async Task<bool> RunAsync(VersionRow version)
    {
        bool repaired = false;
        await foreach (Part damaged in DamagedPartsAsync(version).ConfigureAwait(false))
        {
            RestoreBody body = await SkipToAsync(damaged.Row?.Number).ConfigureAwait(false);
            if (!IsSameContent(version, damaged, body))
                throw Different();
            await ReplaceAsync(version, damaged.Data, damaged.Row?.Etag ?? version.Etag, body.Data).ConfigureAwait(false);
            repaired = true;
        }

        return repaired;
    }

    private static InvalidDataException Different()
        => new("it is unreadable, and the backup has different data for its id; use --to");

    private bool IsSameContent(VersionRow version, Part damaged, RestoreBody saved)
        => saved.Data?.Size == damaged.Data.Size && version.Etag == head.Version.Etag
            && version.InnerSeal?.Salt == head.Version.InnerSeal?.Salt
            && (saved.Part?.Etag, saved.Part?.InnerSalt) == (damaged.Row?.Etag, damaged.Row?.InnerSalt);

    // Returns the item with which the backup's pieces are decrypted, and the ETag that the bytes must then have, if any.
    private (BackupItem Item, string? Etag) ProofOf(VersionRow version, DataRow damaged, string etag, DataRow saved)
    {
        (BackupItem stored, BackupItem claimed) = (new(damaged, bucket), new(saved, head.Bucket));

        // The key in the cluster's own record authenticates every byte of the same write.
        if (stored.Mark == claimed.Mark)
            return (stored, null);

        // The bytes of the first write are bound to its object hash, which stays the data id. That has to do where the ETag is no
        // MD5 of the stored bytes, or may be none because another store has issued it.
        bool hasMd5 = version is { InnerSeal: null, OldKmsKey: "" } && etag.Length == Md5Digits;
        if (saved.ObjectHash == damaged.DataId && (!hasMd5 || Stamp.IsImported(version.Position)))
            return (claimed, null);
        return hasMd5 ? (claimed, etag) : throw new InvalidDataException(
            "it is unreadable, and the data of the backup cannot be verified, because its ETag is no MD5; use --to");
    }

    private async Task ReplaceAsync(VersionRow version, DataRow damaged, string etag, DataRow saved)
    {
        (BackupItem item, string? md5) = ProofOf(version, damaged, etag, saved);
        using DataKey key = keys.Unwrap(item.Bucket, item.Row.Keys);
        using Stream decrypted = PlaintextStream.OfLogicalBytes(item, key, stream);
        using var bytes = new EtagCheckedStream(decrypted, (long)damaged.Size, md5, Different);
        CommandResult result = await store.ReplaceDataAsync(bucket, damaged, bytes, Cancel).ConfigureAwait(false);
        await store.Audit.NoteAsync(null, VersionAction.VersionRepaired, bucket, version, result).ConfigureAwait(false);

        // Success is decided by reading the data again, because the repair of a copy that shares it may have won the race.
        QueryResult now = await store.QueryAsync(new Query { GetData = new GetData { DataId = damaged.DataId } }, Cancel)
            .ConfigureAwait(false);
        if (now.Data is not null && await store.IsReadableAsync(bucket, now.Data, Cancel).ConfigureAwait(false))
            return;
        throw new InvalidDataException(result.Code == ResultCode.ResultEntityTooLarge
            ? $"it is still unreadable. {result.Message}"
            : $"it is still unreadable after its repair ({result.Code}); run the command again");
    }

    // Discards the parts before the given part number. A version without parts has a single body.
    private async Task<RestoreBody> SkipToAsync(uint? number)
    {
        while (true)
        {
            RestoreBody body = await stream.ReadAsync(RestoreBody.Parser, Cancel).ConfigureAwait(false);
            if (!(body.Part?.Number < number))
                return body;
            BackupItem? item = body.Data is null ? null : new BackupItem(body.Data, head.Bucket);
            for (int piece = 0; piece < item?.Pieces; piece++)
                await stream.ReadExactlyAsync(new byte[item.BytesOf(piece)], Cancel).ConfigureAwait(false);
        }
    }

    // The unreadable parts. A version that is not a multipart object counts as one part without a row.
    private async IAsyncEnumerable<Part> DamagedPartsAsync(VersionRow version)
    {
        if (version.DeleteMarker)
            yield break;
        string id = VersionId.Format(version);
        var query = new GetVersion { Bucket = bucket.Name, Key = version.Key, VersionId = id, WithData = true };
        QueryResult found = await store.QueryAsync(new Query { GetVersion = query }, Cancel).ConfigureAwait(false);
        if (found.Version is not { } row || !row.Position.Equals(version.Position))
            throw Changed();
        if (await IsDamagedAsync(found.Data, row.Inline).ConfigureAwait(false))
            yield return new Part { Data = found.Data };
        for (ulong offset = 0; !row.UploadId.IsEmpty && offset < row.Size;)
        {
            var read = new ReadParts { UploadId = row.UploadId, Offset = offset, Limit = PartsPerPage };
            QueryResult page = await store.QueryAsync(new Query { ReadParts = read }, Cancel).ConfigureAwait(false);
            foreach (Part part in page.Parts.Count > 0 ? page.Parts : throw Changed())
            {
                offset = part.Row.Offset + part.Row.Size;
                if (await IsDamagedAsync(part.Data, part.Row.Inline).ConfigureAwait(false))
                    yield return part;
            }
        }

        static InvalidDataException Changed() => new("it was deleted or overwritten during the restore; run the command again");
    }

    private async Task<bool> IsDamagedAsync(DataRow? data, InlineData? inline)
    {
        // Inline data is part of the metadata and cannot be replaced, so damage to it throws.
        if (inline is not null)
            store.Open(bucket, inline);
        return data is not null && !await store.IsReadableAsync(bucket, data, Cancel).ConfigureAwait(false);
    }
}
