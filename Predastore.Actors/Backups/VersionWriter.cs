using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>
/// Writes one version of a backup like a new upload: with a new data key, and with the current erasure coding scheme and ring. A
/// multipart object keeps its parts, and data that is encrypted with an SSE key (the client's or the keyring's) stays so.
/// </summary>
internal sealed class VersionWriter(IObjectStore store, KeyCache keys, RestoreHead head, RestoreStream stream, BucketRow bucket)
{
    // The stream and the store have their own timeouts, and the work outlives the request that started it.
    private static CancellationToken Cancel => CancellationToken.None;

    /// <param name="row">The version.</param>
    /// <param name="merge">True to keep its id and time, false to make it the newest write.</param>
    public async Task<CommandResult> WriteAsync(VersionRow row, bool merge)
    {
        bool hasParts = !row.UploadId.IsEmpty;
        row.ClearData();
        if (hasParts)
            return await WritePartsAsync(row, merge).ConfigureAwait(false);
        var put = new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = row, Merge = merge };
        if (row.DeleteMarker)
            return await CommitAsync(new Command { PutVersion = put }).ConfigureAwait(false);
        RestoreBody body = await stream.ReadAsync(RestoreBody.Parser, Cancel).ConfigureAwait(false);
        IStagedObject staged = await StageAsync(body.Data, head.Version.Inline).ConfigureAwait(false);
        await using (staged.ConfigureAwait(false))
            return await stream.Client.CommitAsync(cancel => store.PutAsync(staged, put, cancel)).ConfigureAwait(false);
    }

    /// <summary>Creates a new version that shares the data of a version in the bucket.</summary>
    public Task<CommandResult> CopyAsync(VersionRow row, Position original)
    {
        // The copy gets the ETag of the original, because a repair of the shared data trusts it.
        row.Etag = "";
        row.ClearData();
        var source = new CopySource { BucketId = bucket.Id, Key = row.Key, Position = original };
        var put = new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = row, Source = source };
        return CommitAsync(new Command { PutVersion = put });
    }

    private Task<CommandResult> CommitAsync(Command command)
        => stream.Client.CommitAsync(cancel => store.ExecuteAsync(command, cancel));

    private async Task<CommandResult> WritePartsAsync(VersionRow row, bool merge)
    {
        var upload = new UploadRow
        {
            Key = row.Key,
            Owner = row.Owner,
            Attributes = row.Attributes,
            Tags = { row.Tags },
            InnerSeal = row.InnerSeal,
            ChecksumAlgorithm = head.ChecksumAlgorithm,
            ChecksumType = head.ChecksumType,
        };
        var create = new CreateUpload { Bucket = bucket.Name, BucketId = bucket.Id, Upload = upload };
        CommandResult result = await store.ExecuteUnlimitedAsync(new Command { CreateUpload = create }, Cancel)
            .ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            return result;
        (ByteString id, bool isDone) = (result.UploadId, false);
        try
        {
            result = await CompleteAsync(id, row, merge).ConfigureAwait(false);
            isDone = result.Code == ResultCode.ResultOk;
            return result;
        }
        finally
        {
            var abort = new AbortUpload { Bucket = bucket.Name, BucketId = bucket.Id, Key = row.Key, UploadId = id };
            if (!isDone)
                await store.ExecuteAsync(new Command { AbortUpload = abort }, Cancel).ConfigureAwait(false);
        }
    }

    private async Task<CommandResult> CompleteAsync(ByteString id, VersionRow row, bool merge)
    {
        List<CompletePart> parts = [];
        for (ulong size = 0; parts.Count < row.Parts || size < row.Size;)
        {
            RestoreBody body = await stream.ReadAsync(RestoreBody.Parser, Cancel).ConfigureAwait(false);
            PartRow part = body.Part is { } given && given.Number > (parts.Count == 0 ? 0 : parts[^1].Number)
                ? given : throw new InvalidDataException("its parts are not in order");
            if (VersionRules.DefectOf(part.Checksum?.Algorithm) is { } defect)
                throw new InvalidDataException($"its part {part.Number} {defect}");
            IStagedObject staged = await StageAsync(body.Data, part.Inline).ConfigureAwait(false);
            size += part.Size;
            part.ClearData();
            var put = new PutPart { Bucket = bucket.Name, BucketId = bucket.Id, Key = row.Key, UploadId = id, Part = part };
            await using (staged.ConfigureAwait(false))
            {
                CommandResult result = await store.PutPartAsync(staged, put, Cancel).ConfigureAwait(false);
                if (result.Code != ResultCode.ResultOk)
                    return result;
            }

            parts.Add(new CompletePart { Number = part.Number, Etag = part.Etag });
        }

        var complete = CompleteUpload.OfCopy(bucket, row, id, parts);
        complete.Merge = merge ? row : null;
        return await CommitAsync(new Command { CompleteUpload = complete }).ConfigureAwait(false);
    }

    private async Task<IStagedObject> StageAsync(DataRow? data, InlineData? inline)
    {
        if (data is null)
        {
            using var small = new MemoryStream(inline is null ? [] : Decrypt(inline));
            return await store.StageAsync(bucket, head.Version, small, small.Length, Cancel).ConfigureAwait(false);
        }

        using DataKey key = keys.Unwrap(head.Bucket, data.Keys);
        using Stream bytes = PlaintextStream.OfLogicalBytes(new BackupItem(data, head.Bucket), key, stream);
        return await store.StageAsync(bucket, head.Version, bytes, (long)data.Size, Cancel).ConfigureAwait(false);
    }

    private byte[] Decrypt(InlineData inline)
    {
        using DataKey key = keys.Unwrap(head.Bucket, inline.Key ?? new WrappedKey());
        ObjectHash hash = ObjectHash.Compute(new Guid(Convert.FromHexString(head.ClusterId), bigEndian: true), inline.WriteId);
        return InlineSealer.TryOpen(key, hash, inline.WriteId, inline.Sealed.Span, out byte[] body) == FragmentFault.None
            ? body : throw new InvalidDataException("its data is damaged in the backup");
    }
}
