using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Usage and quotas. The usage rows hold exactly the versions and open uploads whose keys lie below <see cref="Counters.UsageCounted"/>. A write
/// below that mark changes them at once. A write above it is left to the count, which moves the mark. Before feature level 2 nothing is below it.
/// </content>
internal sealed partial class CommandApplier
{
    private const uint CountedRowsMax = 10_000;

    private CommandResult Set(SetAccountQuota set)
    {
        _rows.ChangeAccountUsage(set.Account).Quota = Quotas.OrNone(set.Quota);
        return Ok();
    }

    private CommandResult Count(CountUsage count)
    {
        Counters counters = _rows.Counters();
        long left = Math.Clamp(count.Limit, 1, CountedRowsMax);
        BucketRow? bucket = null;
        using IKvCursor cursor = _rows.View.Cursor();
        foreach (byte table in (byte[])[KeySchema.VersionTable, KeySchema.OpenUploadTable])
        {
            for (cursor.Seek(IsBelowMark([table]) ? counters.UsageCounted.Span : [table]); cursor.Valid && cursor.Key[0] == table; cursor.Next())
            {
                if (left-- <= 0)
                {
                    // A sole version is compared with the mark by its position, which sorts before its key.
                    bool isSole = table == KeySchema.VersionTable && cursor.Key.EndsWith(KeySchema.SoleSuffix);
                    counters.UsageCounted = ByteString.CopyFrom(isSole ? cursor.Key[..^KeySchema.PositionBytes] : cursor.Key);
                    return Ok();
                }

                ulong bucketId = BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[1..]);
                bucket = bucket?.Id == bucketId ? bucket : _rows.Bucket(bucketId);

                // Only a diverged replica has such a row. It must keep running, so that the comparison can find and replace it.
                if (bucket is null)
                    continue;
                if (table == KeySchema.VersionTable)
                {
                    VersionRow row = VersionRow.Parser.ParseFrom(cursor.Value);
                    if (!IsBelowMark(KeySchema.VersionAt(row)))
                        AddUsage(bucket, UsageOf(row), 1);
                    continue;
                }

                (int parts, long bytes) = MeasureParts(KeySchema.UploadIdOfOpenUpload(cursor.Key));
                AddUsage(bucket, new Usage { Uploads = 1, UploadBytes = bytes }, 1);
                left -= parts;
            }
        }

        counters.UsageCounted = Counters.AllCounted;
        return Ok();
    }

    public CommandResult? CheckQuota(BucketRow bucket, PutVersion put)
    {
        if (!Quotas.Bind(_rows, bucket)) return null;
        ulong size = put.Source is not null
            ? FindSource(put.Source)?.Size ?? 0
            : PlainSize(put.Data?.Size ?? put.Version.Inline?.Size ?? 0, put.Version.InnerSeal is not null);
        return OverQuota(Quotas.Refusal(_rows, bucket, put.Version.Key, size));
    }

    private CommandResult? CheckQuota(BucketRow bucket, PutPart put, PartRow? replaced)
    {
        if (!Quotas.Bind(_rows, bucket)) return null;
        ulong size = put.Shared is not null
            ? put.Part.Size
            : PlainSize(put.Data?.Size ?? put.Part.Inline?.Size ?? 0, !put.Part.InnerSalt.IsEmpty);
        return OverQuota(Quotas.Refusal(_rows, bucket, (long)size - (long)(replaced?.Size ?? 0), addsObject: false));
    }

    private static CommandResult? OverQuota(string? why) => why is null ? null : Refuse(ResultCode.ResultQuotaExceeded, why);

    private void CountVersion(BucketRow bucket, VersionRow row, int sign)
    {
        StoreLimits.CountVersion(_context, row, sign);
        if (_rows.Counters().IsAllCounted || IsBelowMark(KeySchema.VersionAt(bucket.Id, row.Key, row.Position)))
            AddUsage(bucket, UsageOf(row), sign);
    }

    private void CountUpload(BucketRow bucket, UploadRow upload, int uploads, long bytes)
    {
        if (IsBelowMark(KeySchema.OpenUpload(bucket.Id, upload.Key, upload.UploadId.Span)))
            AddUsage(bucket, new Usage { Uploads = uploads, UploadBytes = bytes }, 1);
    }

    // The open uploads of a deleted bucket no longer count for its owner.
    private void ForgetUsage(BucketRow bucket)
    {
        Usage used = _rows.BucketUsage(bucket.Id).Used;
        if (used.Uploads > 0) AddUsage(bucket, used.Clone(), -1);
    }

    private bool IsBelowMark(ReadOnlySpan<byte> key) => key.SequenceCompareTo(_rows.Counters().UsageCounted.Span) < 0;

    private static Usage UsageOf(VersionRow row) => row.DeleteMarker ? new Usage { DeleteMarkers = 1 } : new Usage { Objects = 1, Bytes = (long)row.Size };

    private void AddUsage(BucketRow bucket, Usage change, int sign)
    {
        foreach (Usage used in (ReadOnlySpan<Usage>)[_rows.ChangeBucketUsage(bucket.Id).Used, _rows.ChangeAccountUsage(bucket.Owner).Used])
        {
            used.Bytes += sign * change.Bytes;
            used.Objects += sign * change.Objects;
            used.DeleteMarkers += sign * change.DeleteMarkers;
            used.Uploads += sign * change.Uploads;
            used.UploadBytes += sign * change.UploadBytes;
        }
    }

    private (int Parts, long Bytes) MeasureParts(ReadOnlySpan<byte> uploadId)
    {
        (int parts, long bytes) = (0, 0);
        byte[] prefix = KeySchema.Parts(uploadId);
        using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            (parts, bytes) = (parts + 1, bytes + (long)PartRow.Parser.ParseFrom(cursor.Value).Size);
        return (parts, bytes);
    }
}
