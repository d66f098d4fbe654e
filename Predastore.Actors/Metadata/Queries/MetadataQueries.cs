using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// Answers queries from one consistent view. Pure: what a query asks wrongly or in vain is a code in the result. Every answer is
/// bounded by <see cref="RowsMax"/> rows (buckets: 10,000), and every scan by <see cref="ScanMax"/>, except those that
/// <see cref="RowIndex"/> replaces from its feature level on.
/// </summary>
/// <remarks>Pages of objects, uploads, buckets and identities also end at <see cref="RowMemory.PageBytesMax"/>.</remarks>
/// <param name="view">What is read; the caller disposes it.</param>
public sealed partial class MetadataQueries(IKvView view)
{
    /// <summary>Rows in one answer at most.</summary>
    public const int RowsMax = 1000;

    /// <summary>Parts in one answer at most.</summary>
    public const int PartsMax = 64;

    /// <summary>Rows that one query looks at before it stops with a cursor to go on from.</summary>
    public const int ScanMax = 10_000;

    private static readonly MessageParser<BriefBucket> BriefParser = BriefBucket.Parser.WithDiscardUnknownFields(true);

    private readonly IKvView _view = view;
    private readonly MetadataReader _rows = new(view);
    private readonly IdentityTables _identities = new(view);

    /// <summary>Answers a query; the read index is the position of the view.</summary>
    public QueryResult Answer(Query query)
    {
        QueryResult result = query.OpCase switch
        {
            Query.OpOneofCase.GetBucket => Answer(query.GetBucket),
            Query.OpOneofCase.ListBuckets => Answer(query.ListBuckets),
            Query.OpOneofCase.GetVersion => Answer(query.GetVersion, query.Walked),
            Query.OpOneofCase.ReadParts => Answer(query.ReadParts),
            Query.OpOneofCase.ListVersions => Answer(query.ListVersions, query.Walked),
            Query.OpOneofCase.ListUploads => Answer(query.ListUploads),
            Query.OpOneofCase.GetUpload => Answer(query.GetUpload),
            Query.OpOneofCase.ListParts => Answer(query.ListParts),
            Query.OpOneofCase.GetData => Answer(query.GetData),
            Query.OpOneofCase.GetDataRows => Answer(query.GetDataRows),
            Query.OpOneofCase.WalkData => Answer(query.WalkData),
            Query.OpOneofCase.WalkHeals => Answer(query.WalkHeals),
            Query.OpOneofCase.ListDamage => new DamageScan(_rows, query.ListDamage).Answer(),
            Query.OpOneofCase.WalkGarbage => Answer(query.WalkGarbage),
            Query.OpOneofCase.MeasureGarbage
                => new() { GarbageSize = GarbageSample.Measure(_view, _rows.Counters().GarbageRows) },
            Query.OpOneofCase.GetCluster => Answer(query.GetCluster),
            Query.OpOneofCase.WalkUploads => Answer(query.WalkUploads),
            Query.OpOneofCase.CheckExtents => Answer(query.CheckExtents),
            Query.OpOneofCase.ListVersionParts => Answer(query.ListVersionParts, query.Walked),
            Query.OpOneofCase.FindIdentities => Answer(query.FindIdentities),
            Query.OpOneofCase.ListIdentities => Answer(query.ListIdentities),
            Query.OpOneofCase.ListAudit => Answer(query.ListAudit),
            Query.OpOneofCase.WalkWrapped => Answer(query.WalkWrapped),
            Query.OpOneofCase.ListUsage => Answer(query.ListUsage),
            Query.OpOneofCase.CheckQuota => Answer(query.CheckQuota),
            Query.OpOneofCase.FindRename => RenameTokens.Find(_rows, query.FindRename),
            Query.OpOneofCase.ListEvents => Answer(query.ListEvents),
            Query.OpOneofCase.ListOutboxes => AllOutboxes(),
            Query.OpOneofCase.GetDefinition => new QueryResult { Definition = _rows.Definition() },
            Query.OpOneofCase.ListAlertTargets => ListAlertTargets(),
            Query.OpOneofCase.GetJobCursor => Answer(query.GetJobCursor),
            Query.OpOneofCase.ListMoves => Answer(query.ListMoves),
            Query.OpOneofCase.ListMoveNotes => Answer(query.ListMoveNotes),
            Query.OpOneofCase.ListPendingFetches => Answer(query.ListPendingFetches),
            Query.OpOneofCase.MatchListing => Answer(query.MatchListing),
            Query.OpOneofCase.MatchLeftovers => Answer(query.MatchLeftovers),
            Query.OpOneofCase.ListLinks => Answer(query.ListLinks),
            Query.OpOneofCase.ListBacklog => Answer(query.ListBacklog),
            Query.OpOneofCase.ListLinked => Answer(query.ListLinked),
            Query.OpOneofCase.ListLinkKeys => Answer(query.ListLinkKeys),
            Query.OpOneofCase.ListFindings => Answer(query.ListFindings),
            Query.OpOneofCase.Rewind => new RewindQueries(_rows).Answer(query.Rewind),
            Query.OpOneofCase.GetSite => Answer(query.GetSite),
            _ => Refuse(ResultCode.ResultUnsupported, "this replica does not know the query"),
        };
        if (ShowsSettings(query, result) && _rows.Site() is { HasPartialSettings: true })
            result = Refuse(ResultCode.ResultSettingsChanging, "this standby is putting the settings of the primary in force");
        result.ReadIndex = _rows.Applied().Index;
        result.IdentityIndex = _identities.Newest().Index;
        return result;
    }

    private static QueryResult Refuse(ResultCode code, string message = "") => new() { Code = code, Message = message };

    // True if a gateway may decide by the result who has access.
    private static bool ShowsSettings(Query query, QueryResult result) => result.Bucket is not null || query
        is { ListBuckets: not null } or { FindIdentities: not null } or { ListIdentities: not null }
        or { GetSite.SessionKey: true };

    private static int Limit(uint wanted, int max) => wanted == 0 ? max : (int)Math.Min(wanted, (uint)max);

    private QueryResult ListAlertTargets()
    {
        List<AlertTargetRow> targets = _rows.AlertTargets();
        IEnumerable<TargetRow> named = targets.Select(one => one.EventTarget).Distinct().Select(_rows.Target).OfType<TargetRow>();
        return new() { AlertTargets = new() { Targets = { targets }, EventTargets = { named } } };
    }

    private QueryResult Answer(GetJobCursor query)
        => new() { NextAfter = _rows.JobCursor(query.Name) };

    private QueryResult Answer(GetBucket query) =>
        (query.Id != 0 ? _rows.Bucket(query.Id) : _rows.Bucket(query.Name)) is { } row
            ? new QueryResult { Bucket = row }
            : Refuse(ResultCode.ResultNoSuchBucket);

    private QueryResult Answer(ListBuckets query)
    {
        int limit = Limit(query.Limit, 10_000);
        long bytes = 0;
        QueryResult result = new();
        foreach (byte[] stored in BucketsFor(query))
        {
            BucketRow row = query.Brief ? BriefRow(stored) : BucketRow.Parser.ParseFrom(stored);
            if (row.Dropped || (query.Owner.Length > 0 && row.Owner != query.Owner)) continue;
            if (result.Buckets.Count == limit || bytes >= RowMemory.PageBytesMax)
            {
                result.Truncated = true;
                result.NextAfter = result.Buckets[^1].Name;
                break;
            }

            result.Buckets.Add(row);
            bytes += Math.Max(RowMemory.Of(row), stored.Length);
        }

        return result;
    }

    private IEnumerable<byte[]> BucketsFor(ListBuckets query)
    {
        byte[] prefix = KeySchema.Bucket(query.Prefix), deleted = KeySchema.Bucket(KeySchema.DeletedBucketPrefix);
        byte[] start = query.After.Length > 0 ? [.. KeySchema.Bucket(query.After), 0] : prefix, behind = KeySchema.After(deleted);
        if (query.Owner.Length > 0 && _rows.Index.Exists)
            return _rows.Index.BucketsOf(query.Owner, prefix[1..], start[1..]);

        // Rewind may keep very many deleted buckets.
        return _rows.Walk(prefix, start).TakeWhile(row => row.Key.AsSpan().SequenceCompareTo(deleted) < 0)
            .Concat(_rows.Walk(prefix, start.AsSpan().SequenceCompareTo(behind) > 0 ? start : behind)).Select(row => row.Value);
    }

    private static BucketRow BriefRow(ReadOnlySpan<byte> stored)
    {
        BriefBucket row = BriefParser.ParseFrom(stored);
        return new()
        {
            Name = row.Name, Id = row.Id, Owner = row.Owner, CreatedMs = row.CreatedMs, Region = row.Region, Quota = row.Quota,
            Dropped = row.Dropped, Compression = row.Compression,
        };
    }

    private QueryResult Answer(GetData query)
    {
        if ((query.ObjectHash.IsEmpty ? _rows.Data(query.DataId) : _rows.DataByHash(query.ObjectHash)) is not { } row)
            return Refuse(ResultCode.ResultNotFound);
        var result = new QueryResult { Data = row };
        if (query.WithHeal && _rows.Heal(row.DataId) is { } heal)
            result.Heals.Add(heal);
        return result;
    }
}
