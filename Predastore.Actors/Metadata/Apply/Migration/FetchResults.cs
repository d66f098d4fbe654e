using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// Stores the headers and the data that were fetched for an imported version, or the failure to fetch them. A worker and a
/// client's read may fetch the same version at once, and a client may delete it meanwhile. Invariant: a result counts only while
/// the version still needs it. The version is history, so default retention and quotas do not apply, and there are no events.
/// </summary>
internal sealed class FetchResults(ApplyContext context, MigrationRecord record, ImportedVersions imported)
{
    private const long RateWindowMs = 120_000;

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult StoreVersion(BucketRow bucket, PutVersion put)
    {
        Fill fill = put.Fill;
        if (FindPending(bucket, fill) is not { } row || ((fill.HasBytes || fill.DropsParts) && row.Remote is null))
            return NotPending();
        if (fill.Failure is not null)
            imported.RecordFailure(bucket, row, fill.Failure);
        else if (fill.DropsParts)
            imported.Update(bucket, row, () => DropParts(row));
        else if (StoreHeadersAndData(bucket, put, row) is { } refusal)
            return refusal;
        return Ok();
    }

    /// <summary>The parts belong to a multipart upload that no listing shows. The first write of a part stays.</summary>
    public CommandResult StorePart(BucketRow bucket, PutPart put)
    {
        if (put.Part is not { Number: >= 1 and <= PartNumberMax, InnerSalt.IsEmpty: true } part)
            return Refuse(ResultCode.ResultInvalidArgument, "part number");
        if (FindPending(bucket, put.Fill) is not { Remote: { } remote } row
            || (!remote.UploadId.IsEmpty && _rows.Part(remote.UploadId, part.Number) is not null))
            return NotPending();
        if (context.Core.AttachData(bucket, put, part) is { } refusal)
            return refusal;
        if (remote.UploadId.IsEmpty)
        {
            var upload =
                new UploadRow { BucketId = bucket.Id, Key = row.Key, State = UploadState.UploadCompleted, References = 1 };
            remote.UploadId = upload.UploadId = context.Core.NewUploadId(upload);
            _rows.PutUpload(upload);
            _rows.PutVersion(row);
        }

        (part.UploadId, part.ModifiedMs) = (remote.UploadId, row.ModifiedMs);
        _rows.PutPart(part);
        AddToRate(bucket, versions: 0, (long)part.Size);
        return Ok();
    }

    private static CommandResult NotPending() => Refuse(ResultCode.ResultConflict, "the version is gone, or has this already");

    private VersionRow? FindPending(BucketRow bucket, Fill fill)
    {
        VersionRow? row = bucket.Move is null || fill.Version is null ? null : imported.Find(bucket, fill.Version);
        return row is not null && KeySchema.PendingFetch(row) is not null ? row : null;
    }

    private CommandResult? StoreHeadersAndData(BucketRow bucket, PutVersion put, VersionRow row)
    {
        Fill fill = put.Fill;
        var data = new VersionRow { Size = put.Version.Size, Inline = put.Version.Inline, InnerSeal = put.Version.InnerSeal };
        if (fill.HasBytes && AttachData(bucket, put, row, data) is { } refusal)
            return refusal;
        if (fill.Headers && row.Remote is { IsDoubtful: true })
            imported.ClearDoubt(bucket, row);
        if (fill is { HasBytes: true, Proof: not CopyProof.Unknown })
            _rows.PutRaw(KeySchema.Proof(row), [(byte)fill.Proof]);
        imported.Update(bucket, row, () =>
        {
            // A result without headers after the cutover says that those from before it are final.
            bool confirmsHeaders = fill.AfterCut && row.Remote is null;
            if (row.Headers != HeadersRead.HeadersFinal && (fill.Headers || confirmsHeaders))
                SetHeaders(bucket, row, fill, put.Version);
            if (!fill.HasBytes)
                return;
            row.ClearData();
            row.MergeFrom(data);
            (row.Parts, row.Checksum) = (fill.Parts, put.Version.Checksum);
        });

        // Parts were counted as they arrived.
        if (fill.HasBytes)
            AddToRate(bucket, versions: 1, bytes: fill.Parts == 0 ? (long)row.Size : 0);
        record.Of(bucket).SizeOnly += fill.SizeOnly ? 1 : 0;
        if (fill.Note.Length > 0)
            record.AddNote(bucket, NoteKind.NoteChanged, row, fill.Note);
        return null;
    }

    // Sets the data fields of `data`. Null, or the refusal with nothing written.
    private CommandResult? AttachData(BucketRow bucket, PutVersion put, VersionRow row, VersionRow data)
    {
        if (!put.Fill.Headers || put.Source is not null)
            return Refuse(ResultCode.ResultInvalidArgument, "bytes come with their headers");
        if (put.Fill.Parts > 0)
            return AttachParts(row, put.Fill.Parts, data);
        if (PlainSize(put.Data?.Size ?? data.Inline?.Size ?? 0, data.InnerSeal is not null) != row.Size)
            return Refuse(ResultCode.ResultInvalidArgument, "the bytes have another size than the version");
        if (context.Core.AttachData(bucket, put, data) is { } refusal)
            return refusal;
        DropParts(row);
        return null;
    }

    private CommandResult? AttachParts(VersionRow row, uint count, VersionRow data)
    {
        ByteString uploadId = row.Remote.UploadId;
        List<PartRow> parts = uploadId.IsEmpty
            ? []
            : _rows.Page(KeySchema.Parts(uploadId.Span), [], int.MaxValue)
                .ConvertAll(part => PartRow.Parser.ParseFrom(part.Value));
        ulong size = 0;
        foreach (PartRow part in parts)
            (part.Offset, size) = (size, size + part.Size);
        if (parts.Count != count || size != row.Size)
            return NotPending();
        context.Core.StoreParts(uploadId, parts);
        (data.UploadId, data.Size) = (uploadId, size);
        return null;
    }

    private void SetHeaders(BucketRow bucket, VersionRow row, Fill fill, VersionRow fetched)
    {
        // Until the cutover, clients of the source may still change tags and locks.
        row.Headers = fill.AfterCut ? HeadersRead.HeadersFinal : HeadersRead.HeadersBeforeCut;
        if (!fill.Headers)
            return;
        row.TakeHeadersOf(fetched);
        context.Intake.Admit(bucket, row);
        if ((row.LegalHold || row.Retention is not null) && bucket is { ObjectLock: false, Versioning: Versioning.Enabled })
        {
            bucket.ObjectLock = true;
            context.Core.StoreBucket(bucket);
        }
    }

    private void DropParts(VersionRow row)
    {
        if (!row.Remote.UploadId.IsEmpty)
            context.Core.DereferenceUpload(row.Remote.UploadId);
        row.Remote.UploadId = ByteString.Empty;
    }

    // The older half of the window is dropped whenever it grows too long, so the rate is that of the last minutes.
    private void AddToRate(BucketRow bucket, long versions, long bytes)
    {
        FillRate rate = record.Of(bucket).Rate;
        while (context.TimeMs - rate.SinceMs > RateWindowMs)
        {
            rate.SinceMs += (context.TimeMs - rate.SinceMs) / 2;
            (rate.Versions, rate.Bytes) = (rate.Versions / 2, rate.Bytes / 2);
        }

        (rate.Versions, rate.Bytes) = (rate.Versions + versions, rate.Bytes + bytes);
    }
}
