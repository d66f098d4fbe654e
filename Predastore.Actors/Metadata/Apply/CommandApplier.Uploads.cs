using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Migration;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Multipart uploads up to their end; Complete has a file of its own.</content>
internal sealed partial class CommandApplier
{
    private CommandResult Create(CreateUpload create)
    {
        BucketRow? bucket = _context.FindBucket(create.Bucket, create.BucketId);
        if (bucket is null) return Refuse(ResultCode.ResultNoSuchBucket);
        if (create.Upload is not { } row || !ValidKey(row.Key)) return Refuse(ResultCode.ResultInvalidArgument, "key");
        if (MigrationApplier.CheckNewUpload(bucket) is { } moving) return moving;
        if (CheckLock(bucket, row.Retention, row.LegalHold) is { } locked) return locked;
        if (_command.CreateUpload is not null && StoreLimits.AdmitUpload(_context, bucket) is { } tooMany) return tooMany;
        row.BucketId = bucket.Id;
        row.UploadId = UploadIdAt(NextPosition(), row);
        row.CreatedMs = _context.CreationTimeMs;
        row.State = UploadState.UploadOpen;
        row.References = 0;
        row.CompletedDigest = ByteString.Empty;
        row.Completed = null;
        _rows.PutUpload(row);
        byte[] created = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(created, row.CreatedMs);
        _rows.PutRaw(KeySchema.OpenUpload(row.BucketId, row.Key, row.UploadId.Span), created);
        _rows.Counters().OpenUploads++;
        CountUpload(bucket, row, 1, 0);
        return new CommandResult { UploadId = row.UploadId, Upload = row };
    }

    // SHA-256(cluster id || "upload" || position): unguessable enough not to be met by accident, and the same on every replica. From feature
    // level 2 on, uploads of one key are listed in the order in which they began, and so their ids sort: one byte of the key, which spreads
    // uploads over the partitions of garbage, the log index in seven, and eight of the hash.
    private ByteString UploadIdAt(Position position, UploadRow upload)
    {
        ClusterRow cluster = _rows.Cluster()!;
        byte[] input = [.. cluster.ClusterId.Span, .. "upload"u8, .. new byte[KeySchema.PositionBytes]];
        KeySchema.WritePosition(input.AsSpan(input.Length - KeySchema.PositionBytes), position);
        byte[] hash = SHA256.HashData(input);
        if (cluster.FeatureLevel < Feature.OrderedUploads) return ByteString.CopyFrom(hash, 0, KeySchema.UploadIdBytes);
        byte[] id = new byte[KeySchema.UploadIdBytes];
        BinaryPrimitives.WriteUInt64BigEndian(id, position.Index);
        id[0] = SHA256.HashData(KeySchema.OpenUpload(upload.BucketId, upload.Key, []))[0];
        hash.AsSpan(0, id.Length - sizeof(ulong)).CopyTo(id.AsSpan(sizeof(ulong)));
        return ByteString.CopyFrom(id);
    }

    private UploadRow? OpenUploadOf(string bucketName, ulong bucketId, string key, ByteString uploadId)
    {
        BucketRow? bucket = _context.FindBucket(bucketName, bucketId);
        if (bucket is null || uploadId.Length != KeySchema.UploadIdBytes) return null;
        UploadRow? row = _rows.Upload(uploadId);
        return row is { State: UploadState.UploadOpen } && row.BucketId == bucket.Id && row.Key == key ? row : null;
    }

    private CommandResult Put(PutPart put)
    {
        if (_context.FindBucket(put.Bucket, put.BucketId) is not { } bucket) return Refuse(ResultCode.ResultNoSuchBucket);
        if (put.Fill is not null) return _migration.StoreFetched(bucket, put);
        if (OpenUploadOf(put.Bucket, put.BucketId, put.Key, put.UploadId) is not { } upload) return Refuse(ResultCode.ResultNoSuchUpload);
        if (upload.Linked is null != put.Link is null) return Refuse(ResultCode.ResultNoSuchUpload);
        if (put.Link is not null && _replication.AdmitRequest(bucket, put.Link) is { } refused) return refused;
        if (put.Part is not { Number: >= 1 and <= PartNumberMax } part) return Refuse(ResultCode.ResultInvalidArgument, "part number");
        if (upload.InnerSeal is null != part.InnerSalt.IsEmpty) return Refuse(ResultCode.ResultInvalidArgument, "inner seal");
        PartRow? replaced = _rows.Part(put.UploadId, part.Number);
        if (put.Link is not { Site: true } && CheckQuota(bucket, put, replaced) is { } full) return full;
        part.UploadId = put.UploadId;
        if (AttachData(bucket, put, part) is { } wrong) return wrong;
        if (put.Link is null) part.ModifiedMs = Math.Max(TimeMs, replaced?.ModifiedMs ?? 0);
        if (replaced is not null) DropPartData(replaced);
        _rows.PutPart(part);
        CountUpload(bucket, upload, 0, (long)part.Size - (long)(replaced?.Size ?? 0));
        PartRow answer = part.Clone();
        answer.ClearData();
        return new CommandResult { Part = answer };
    }

    // Gives the part the bytes that the command brings. Null, or the refusal with nothing written.
    public CommandResult? AttachData(BucketRow bucket, PutPart put, PartRow part)
    {
        InlineData? inline = part.Inline;
        part.ClearData();
        part.Offset = 0;
        if (put.Shared is not null) return ShareData(bucket, put, part);
        if (put.Data is not null)
        {
            if (CheckNewData(put.Data) is { } wrong) return wrong;
            if (put.Data.Keys.All(k => k.BucketId != bucket.Id))
                return Refuse(ResultCode.ResultInvalidArgument, "the data key is not wrapped for the bucket");
            AddData(put.Data, put.Missing, put.Narrow);
            part.DataId = put.Data.DataId;
            part.Size = PlainSize(put.Data.Size, !part.InnerSalt.IsEmpty);
        }
        else if (inline is not null)
        {
            if (inline.Sealed.Length > InlineBytesMax) return Refuse(ResultCode.ResultEntityTooLarge, "inline data");
            part.Inline = inline;
            part.Size = PlainSize(inline.Size, !part.InnerSalt.IsEmpty);
            _rows.Counters().Bytes += inline.Size;
        }
        else if (part.Size != 0)
        {
            return Refuse(ResultCode.ResultInvalidArgument, "a part with bytes needs data");
        }

        return null;
    }

    private CommandResult Abort(AbortUpload abort)
    {
        if (_context.FindBucket(abort.Bucket, abort.BucketId) is not { } bucket) return Refuse(ResultCode.ResultNoSuchBucket);
        if (OpenUploadOf(abort.Bucket, abort.BucketId, abort.Key, abort.UploadId) is not { } upload)
            return Refuse(ResultCode.ResultNoSuchUpload);
        CountUpload(bucket, upload, -1, -MeasureParts(upload.UploadId.Span).Bytes);
        AbandonUpload(upload);
        return Ok();
    }

    /// <summary>Ends an open upload; its parts, if any, become one garbage row.</summary>
    private void AbandonUpload(UploadRow upload)
    {
        _rows.Delete(KeySchema.OpenUpload(upload.BucketId, upload.Key, upload.UploadId.Span));
        _rows.Counters().OpenUploads--;
        DiscardUpload(upload.UploadId);
    }

    /// <summary>Drops one version's reference to a completed upload.</summary>
    public void DereferenceUpload(ByteString uploadId)
    {
        if (_rows.Upload(uploadId) is not { } upload) return;
        if (upload.References > 1)
        {
            upload.References--;
            _rows.NoteReferencesOfUpload(uploadId);
            _context.Rewind.OnSharingChanged(uploadId);
            _rows.PutUpload(upload);
            return;
        }

        DiscardUpload(uploadId);
    }

    // Part rows stay until they are expanded: whoever opened the object before may still page through them.
    private void DiscardUpload(ByteString uploadId)
    {
        _rows.Delete(KeySchema.Upload(uploadId.Span));
        _rows.NoteReferencesOfUpload(uploadId);
        if (HasParts(uploadId)) _rows.AddGarbage(new GarbageRow { Index = _index, Id = uploadId, UploadId = uploadId });
    }

    private bool HasParts(ByteString uploadId)
    {
        byte[] prefix = KeySchema.Parts(uploadId.Span);
        using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix));
        cursor.Seek(prefix);
        return cursor.Valid && cursor.Key.StartsWith(prefix);
    }

    private void DropPartData(PartRow part)
    {
        if (part.DataCase == PartRow.DataOneofCase.DataId) Dereference(part.DataId);
        else if (part.DataCase == PartRow.DataOneofCase.Inline) _rows.Counters().Bytes -= part.Inline.Size;
    }
}
