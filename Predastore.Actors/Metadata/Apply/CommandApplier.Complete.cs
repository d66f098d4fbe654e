using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>CompleteUpload: metadata only. The version refers to the upload, whose part rows stay and get their offsets.</content>
internal sealed partial class CommandApplier
{
    private const ulong ObjectBytesMax = 5UL << 40;

    private CommandResult Complete(CompleteUpload complete)
    {
        if (_context.FindBucket(complete.Bucket, complete.BucketId) is not { } bucket) return Refuse(ResultCode.ResultNoSuchBucket);
        IReadOnlyList<CompletePart>? named = complete.PackedParts.IsEmpty
            ? complete.Parts
            : PackedParts.TryUnpack(complete.PackedParts);
        if (named is null || named.Count == 0) return Refuse(ResultCode.ResultInvalidArgument, "part list");
        UploadRow? upload = complete.UploadId.Length == KeySchema.UploadIdBytes ? _rows.Upload(complete.UploadId) : null;
        if (upload is null || upload.BucketId != bucket.Id || upload.Key != complete.Key
            || !Equals(upload.Linked, complete.Link is null ? null : complete.Merge?.Position ?? new Position()))
            return Refuse(ResultCode.ResultNoSuchUpload);
        ByteString digest = DigestOf(named);
        if (upload.State == UploadState.UploadCompleted)
        {
            // A client that lost the answer asks again; the same list gets the same answer.
            return upload.CompletedDigest == digest
                ? new CommandResult { Version = upload.Completed, UploadId = upload.UploadId }
                : Refuse(ResultCode.ResultNoSuchUpload);
        }

        if (ResolveParts(complete, named, out List<PartRow> parts) is { } wrong) return wrong;
        // A replica or a restored version is listed as lost and repaired from its source. Only a client can send the part again.
        if (complete.Merge is null && _rows.GuardsLostData && parts.Find(part => _rows.IsLost(part.DataId)) is { } lost)
            return Refuse(ResultCode.ResultInvalidPart, $"The data of part {lost.Number} is lost. Upload that part again.");
        if (upload.InnerSeal?.Kind == InnerSealKind.InnerSealCustomer && !complete.CustomerKey && HaveChecksums(upload, parts))
            return Refuse(ResultCode.ResultInvalidRequest, "The parts have checksums and are sealed with a key of the client. Send the key to complete the upload.");
        ulong size = 0;
        foreach (PartRow part in parts)
        {
            part.Offset = size;
            size += part.Size;
            if (size > ObjectBytesMax) return Refuse(ResultCode.ResultEntityTooLarge);
        }

        if (complete.HasExpectedSize && complete.ExpectedSize != size)
            return Refuse(ResultCode.ResultInvalidRequest, $"the parts make {size} bytes, not {complete.ExpectedSize}");
        Checksum? checksum = MultipartChecksum.Of(upload, parts, _rows.FeatureLevel);
        if (complete.ExpectedChecksum is { } expected && !MultipartChecksum.Meets(checksum, expected))
            return Refuse(ResultCode.ResultBadDigest, "the checksum of the object differs from the one given");
        VersionRow? newest = _rows.Newest(bucket, upload.Key);
        if (_migration.CheckWrite(bucket, upload.Key, complete.Preconditions, newest) is { } moving) return moving;
        if (complete.Merge is { } merged && _replication.CheckMerge(bucket, complete.Link, upload.Key, merged) is { } unfit) return unfit;
        ResultCode condition = Preconditioning.ForWrite(complete.Preconditions, newest);
        if (condition != ResultCode.ResultOk) return Refuse(condition);

        // The parts count already, so only the number of objects can grow.
        if (_context.Intake.Route.CountsQuota && OverQuota(Quotas.Refusal(_rows, bucket, upload.Key, 0)) is { } full) return full;
        if (complete.Merge is null && StoreLimits.AdmitVersion(_context, bucket, upload.Key) is { } tooMany) return tooMany;

        long droppedBytes = StoreParts(upload.UploadId, parts);
        CountUpload(bucket, upload, -1, -((long)size + droppedBytes));
        var row = new VersionRow
        {
            Key = upload.Key,
            Size = size,
            Etag = EtagOf(parts),
            Owner = upload.Owner,
            Attributes = upload.Attributes,
            Retention = upload.Retention,
            LegalHold = upload.LegalHold,
            LegalHoldKnown = upload.LegalHoldKnown,
            Checksum = checksum,
            Parts = (uint)parts.Count,
            UploadId = upload.UploadId,
            InnerSeal = upload.InnerSeal,
        };
        row.Tags.AddRange(upload.Tags);

        upload.State = UploadState.UploadCompleted;
        upload.References = 1;
        upload.CompletedDigest = digest;
        if (complete.Merge is null)
        {
            AddVersion(bucket, row, newest);
            TellCreated(bucket, row, complete.Origin);
        }
        else
        {
            row = new VersionRow(complete.Merge) { Size = size, Parts = row.Parts, UploadId = row.UploadId, InnerSeal = row.InnerSeal };
            _replication.AddMerged(bucket, row);
        }

        upload.Completed = WithoutData(row);
        _rows.PutUpload(upload);
        _rows.Delete(KeySchema.OpenUpload(upload.BucketId, upload.Key, upload.UploadId.Span));
        _rows.Counters().OpenUploads--;
        return new CommandResult { Version = upload.Completed, UploadId = upload.UploadId };
    }

    private CommandResult? ResolveParts(CompleteUpload complete, IReadOnlyList<CompletePart> named, out List<PartRow> parts)
    {
        if (NamedParts.Resolve(named, number => _rows.Part(complete.UploadId, number), out parts) is { } wrong) return wrong;
        foreach (PartRow part in parts.SkipLast(1))
        {
            if (part.Size < complete.PartBytesMin)
                return Refuse(ResultCode.ResultEntityTooSmall, $"part {part.Number} has {part.Size} bytes");
        }

        return null;
    }

    // True if the client sent checksums. Where it did not, the gate computed CRC64NVME.
    private static bool HaveChecksums(UploadRow upload, List<PartRow> parts)
        => upload.ChecksumAlgorithm != ChecksumAlgorithm.ChecksumNone
            || parts.Exists(part => part.Checksum is { Algorithm: not (ChecksumAlgorithm.ChecksumNone or ChecksumAlgorithm.ChecksumCrc64Nvme) });

    // Offsets go into the rows and into the index by offset; a part that was not named is dropped. Returns the bytes of those.
    private long StoreParts(ByteString uploadId, List<PartRow> parts)
    {
        var kept = new HashSet<uint>(parts.Select(p => p.Number));
        List<PartRow> dropped = [];
        byte[] prefix = KeySchema.Parts(uploadId.Span);
        using (IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix)))
        {
            for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            {
                PartRow part = PartRow.Parser.ParseFrom(cursor.Value);
                if (!kept.Contains(part.Number)) dropped.Add(part);
            }
        }

        foreach (PartRow part in dropped)
        {
            _rows.Delete(KeySchema.PartOf(uploadId.Span, part.Number));
            DropPartData(part);
        }

        foreach (PartRow part in parts)
        {
            _rows.PutPart(part);
            _rows.PutRaw(KeySchema.PartAt(uploadId.Span, part.Offset, part.Number), []);
        }

        return dropped.Sum(part => (long)part.Size);
    }

    // The composite ETag of S3: MD5 over the parts' binary MD5s, "-", number of parts.
    internal static string EtagOf(List<PartRow> parts)
    {
        using var md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        Span<byte> digest = stackalloc byte[16];
        foreach (PartRow part in parts)
        {
            if (PackedParts.TryMd5(part.Etag, digest)) md5.AppendData(digest);
            else md5.AppendData(Encoding.UTF8.GetBytes(part.Etag));
        }

        md5.GetHashAndReset(digest);
        return string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Convert.ToHexStringLower(digest)}-{parts.Count}");
    }

    private static ByteString DigestOf(IReadOnlyList<CompletePart> parts)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (CompletePart part in parts)
        {
            sha.AppendData(Encoding.UTF8.GetBytes(
                string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{part.Number} {part.Etag.Trim('"').ToLowerInvariant()}\n")));
        }

        return ByteString.CopyFrom(sha.GetHashAndReset());
    }
}
