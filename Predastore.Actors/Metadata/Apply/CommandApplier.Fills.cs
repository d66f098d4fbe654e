using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Gives imported versions their headers and bytes, and keeps the list of those that still need the old store. Default retention
/// and quotas do not apply, and there are no events.
/// </content>
internal sealed partial class CommandApplier
{
    private const long FillRateWindowMs = 120_000;

    private CommandResult Fill(BucketRow bucket, PutVersion put)
    {
        Fill fill = put.Fill;
        if (Owing(bucket, fill) is not { } row || ((fill.HasBytes || fill.DropsParts) && row.Remote is null))
            return NotOwed();
        if (fill.Failure is not null)
            return Fail(bucket, row, fill.Failure);
        if (fill.DropsParts)
        {
            Rewrite(bucket, row, () => DropFilledParts(row));
            return Ok();
        }

        var filled = new VersionRow { Size = put.Version.Size, Inline = put.Version.Inline, InnerSeal = put.Version.InnerSeal };
        if (fill.HasBytes && TakeFilledData(bucket, put, row, filled) is { } wrong)
            return wrong;
        Rewrite(bucket, row, () =>
        {
            if (row.Headers != HeadersRead.HeadersFinal && (fill.Headers || (fill.AfterCut && row.Remote is null)))
                TakeHeaders(bucket, row, fill, put.Version);
            if (!fill.HasBytes)
                return;
            row.ClearData();
            row.MergeFrom(filled);
            (row.Parts, row.Checksum) = (fill.Parts, put.Version.Checksum);
        });
        if (fill.HasBytes)
            CountFilled(MoveOf(bucket), 1, fill.Parts == 0 ? (long)row.Size : 0);
        MoveOf(bucket).SizeOnly += fill.SizeOnly ? 1 : 0;
        if (fill.Note.Length > 0)
            Note(bucket, NoteKind.NoteChanged, row.Key, VersionId.Format(row), fill.Note);
        return Ok();
    }

    private CommandResult? TakeFilledData(BucketRow bucket, PutVersion put, VersionRow row, VersionRow filled)
    {
        if (!put.Fill.Headers || put.Source is not null)
            return Refuse(ResultCode.ResultInvalidArgument, "bytes come with their headers");
        ByteString uploadId = row.Remote.UploadId;
        if (put.Fill.Parts == 0)
        {
            if (PlainSize(put.Data?.Size ?? filled.Inline?.Size ?? 0, filled.InnerSeal is not null) != row.Size)
                return Refuse(ResultCode.ResultInvalidArgument, "the bytes have another size than the version");
            if (TakeData(bucket, put, filled) is { } wrong)
                return wrong;
            DropFilledParts(row);
            return null;
        }

        List<PartRow> parts = uploadId.IsEmpty
            ? []
            : _rows.Page(KeySchema.Parts(uploadId.Span), [], int.MaxValue).ConvertAll(one => PartRow.Parser.ParseFrom(one.Value));
        ulong size = 0;
        foreach (PartRow part in parts)
            (part.Offset, size) = (size, size + part.Size);
        if (parts.Count != put.Fill.Parts || size != row.Size)
            return NotOwed();
        StoreParts(uploadId, parts);
        (filled.UploadId, filled.Size) = (uploadId, size);
        return null;
    }

    private void TakeHeaders(BucketRow bucket, VersionRow row, Fill fill, VersionRow read)
    {
        row.Headers = fill.AfterCut ? HeadersRead.HeadersFinal : HeadersRead.HeadersBeforeCut;
        if (!fill.Headers)
            return;
        (row.Attributes, row.Retention) = (
            read.Attributes, read.Retention is { Mode: LockMode.LockNone } ? null : read.Retention);
        (row.LegalHold, row.LegalHoldKnown, row.OldKmsKey) = (read.LegalHold, read.LegalHoldKnown, read.OldKmsKey);
        row.Checksum = row.Remote is null ? row.Checksum : read.Checksum;
        Assign(row.Tags, read.Tags);
        Intake.Admit(bucket, row);
        if ((row.LegalHold || row.Retention is not null) && bucket is { ObjectLock: false, Versioning: Versioning.Enabled })
            ChangeBucket(bucket, () => bucket.ObjectLock = true);
    }

    // The parts belong to an upload that no listing shows. The first write of a part stays.
    private CommandResult Fill(BucketRow bucket, PutPart put)
    {
        if (put.Part is not { Number: >= 1 and <= PartNumberMax, InnerSalt.IsEmpty: true } part)
            return Refuse(ResultCode.ResultInvalidArgument, "part number");
        if (Owing(bucket, put.Fill) is not { Remote: { } remote } row
            || (!remote.UploadId.IsEmpty && _rows.Part(remote.UploadId, part.Number) is not null))
            return NotOwed();
        if (TakeData(bucket, put, part) is { } wrong)
            return wrong;
        if (remote.UploadId.IsEmpty)
        {
            var upload =
                new UploadRow { BucketId = bucket.Id, Key = row.Key, State = UploadState.UploadCompleted, References = 1 };
            remote.UploadId = upload.UploadId = UploadIdAt(NextPosition(), upload);
            _rows.PutUpload(upload);
            _rows.PutVersion(row);
        }

        (part.UploadId, part.ModifiedMs) = (remote.UploadId, row.ModifiedMs);
        _rows.PutPart(part);
        CountFilled(MoveOf(bucket), 0, (long)part.Size);
        return Ok();
    }

    private CommandResult Fail(BucketRow bucket, VersionRow row, PendingFetch failure)
    {
        byte[] key = OwedKeyOf(row)!;
        PendingFetch before = PendingFetch.Parser.ParseFrom(_rows.View.Get(key));
        MigrationRow move = MoveOf(bucket);
        move.Failing += before.Tries == 0 ? 1 : 0;
        move.FailedSince += before.Tries == 0 || before.Asks != move.Asks ? 1 : 0;
        _rows.Put(key, new PendingFetch(failure) { Tries = before.Tries + 1, Asks = move.Asks });
        Note(bucket, NoteKind.NoteUnreadable, row.Key, VersionId.Format(row), failure.Error);
        return Ok();
    }

    private void DropFilledParts(VersionRow row)
    {
        if (!row.Remote.UploadId.IsEmpty)
            DereferenceUpload(row.Remote.UploadId);
        row.Remote.UploadId = ByteString.Empty;
    }

    private VersionRow? Owing(BucketRow bucket, Fill fill)
        => bucket.Move is not null && fill.Version is not null && Imported(bucket, fill.Version) is { } row
            && OwedKeyOf(row) is not null
            ? row
            : null;

    private static CommandResult NotOwed() => Refuse(ResultCode.ResultConflict, "the version is gone, or has this already");

    private static byte[]? OwedKeyOf(VersionRow row) => row switch
    {
        { Remote: not null } => KeySchema.Owed(KeySchema.OwedBytesTable, row),
        { Headers: HeadersRead.HeadersBeforeCut } => KeySchema.Owed(KeySchema.OwedHeadersTable, row),
        _ => null,
    };

    // Changes an imported version in its place.
    private void Rewrite(BucketRow bucket, VersionRow row, Action change)
    {
        VersionRow before = row.Clone();
        change();
        _rows.PutVersion(row);
        _changed?.Updated(bucket, before, row);
        if (before.Remote is not null && row.Remote is not null)
            return;
        Track(bucket, before, -1);
        Track(bucket, row, 1);
    }

    // Counts a version for its move, up or down.
    private void Track(BucketRow bucket, VersionRow row, int sign)
    {
        if (bucket.Move is null || !Stamp.IsImported(row.Position))
            return;
        MigrationRow move = MoveOf(bucket);
        (long one, long bytes) = (sign, sign * (long)row.Size);
        move.Markers += row.DeleteMarker ? one : 0;
        move.Versions += row.DeleteMarker ? 0 : one;
        move.Bytes += bytes;
        if (OwedKeyOf(row) is not { } owed)
            return;
        move.RemoteVersions += row.Remote is null ? 0 : one;
        move.RemoteBytes += row.Remote is null ? 0 : bytes;
        move.Unchecked += row.Remote is null ? one : 0;
        if (sign > 0)
        {
            _rows.PutRaw(owed, []);
            return;
        }

        if (_rows.View.Get(owed) is { Length: > 0 } failed)
        {
            move.FailedSince -= PendingFetch.Parser.ParseFrom(failed).Asks == move.Asks ? 1 : 0;
            (move.Failing, move.Notes) = (move.Failing - 1, move.Notes - 1);
            _rows.Delete(KeySchema.MigrationNote(bucket.Id, NoteKind.NoteUnreadable, row.Key, VersionId.Format(row)));
        }

        _rows.Delete(owed);
    }

    // The older half fades, so the rate is that of the last minutes.
    private void CountFilled(MigrationRow move, long versions, long bytes)
    {
        FillRate rate = move.Rate;
        while (TimeMs - rate.SinceMs > FillRateWindowMs)
            (rate.SinceMs, rate.Versions, rate.Bytes) = (
                rate.SinceMs + ((TimeMs - rate.SinceMs) / 2), rate.Versions / 2, rate.Bytes / 2);
        (rate.Versions, rate.Bytes) = (rate.Versions + versions, rate.Bytes + bytes);
    }
}
