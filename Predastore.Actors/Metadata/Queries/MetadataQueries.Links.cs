using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Links, what they owe, and what comes in.</content>
public sealed partial class MetadataQueries
{
    private const int LinkedScanMax = 5000, UncoveredPerRow = 3;

    private QueryResult Answer(ListLinks query)
    {
        QueryResult result = WithRemotes();
        result.Holds = HoldRows.Read(_rows);
        result.Links.ReplicationHolds = _rows.JobCursor(ReplicationFlags.HeldLinksName);
        IEnumerable<ReplicationStreamRow> links = query.Bucket.Length > 0
            ? _rows.Links().Where(link => link.Bucket == query.Bucket)
            : PageOf(result, [KeySchema.LinkTable], query.After, RowsMax).Select(one => ReplicationStreamRow.Parser.ParseFrom(one.Value));
        result.Links.Links.AddRange(links.Where(link => query.Ended || link.State != ReplicationStreamState.Removed));
        result.Links.Disabled.AddRange(
            from link in result.Links.Links
            where query.WithRules && !link.Site
                && _rows.Bucket(link.BucketId)?.Links.FirstOrDefault(one => one.Id == link.Id) is { Rules.Count: 0 }
            select link.Id);
        if (query.Bucket.Length > 0)
        {
            result.Links.Namesakes.AddRange(_rows.Links().Where(other => other is { Site: false, State: ReplicationStreamState.Active }
                && other.Bucket != query.Bucket && result.Links.Links.Any(link => link.Target == other.Target)).Take(RowsMax));
        }

        result.Bucket = query.Bucket.Length > 0 ? _rows.Bucket(query.Bucket) : null;
        return query.Bucket.Length > 0 && result is { Bucket: null, Links.Links.Count: 0 }
            ? Refuse(ResultCode.ResultNoSuchBucket)
            : result;
    }

    private QueryResult Answer(ListBacklog query)
    {
        if (WithLink(query.Link) is not { Links.Links: [var link] } result)
            return Refuse(ResultCode.ResultNotFound);
        int limit = Limit(query.Limit, RowsMax);
        IEnumerable<byte[]> rows;
        if (query.Degraded)
        {
            rows = PageOf(result, KeySchema.OfLink(KeySchema.DegradedTable, link.Id), query.After, limit)
                .Select(one => one.Value);
        }
        else if (query.Key.Length > 0)
        {
            rows = PageOf(result, KeySchema.Slots(KeySchema.BacklogTable, link.Id, query.Key), query.After, limit)
                .Select(one => one.Value);
        }
        else
        {
            (byte table, long sinceMs, long count) = query.Failing
                ? (KeySchema.FailingTable, link.FailingSinceMs, link.Failing)
                : (KeySchema.WaitingTable, link.WaitingSinceMs, link.Backlog - link.Failing);

            // Without the bounds, a seek would step over each settled row that is not compacted yet.
            byte[] first = KeySchema.Numbered(table, link.Id, (ulong)sinceMs);
            ByteString after = query.After.Span.SequenceCompareTo(first) > 0 ? query.After : ByteString.CopyFrom(first);
            rows = count == 0
                ? []
                : PageOf(result, KeySchema.OfLink(table, link.Id), after, limit).Select(one => _view.Get(one.Value)!);
        }

        foreach (BacklogEntry due in rows.Select(row => BacklogEntry.Parser.ParseFrom(row)))
            result.Links.Versions.Add(
                Describe(result, link, due, due.Live || query.Degraded ? _rows.InSlot(link.BucketId, due.Key, due.Slot) : null));
        return result;
    }

    private QueryResult Answer(ListLinked query)
    {
        if (query.Head is { } head)
        {
            BucketRow? bucket = _rows.Bucket(head.Target);
            var page = new ReplicationPage { Error = InboundStreamRules.Refusal(_rows, head, bucket), Peer = _rows.MarkOf(bucket) };
            var target = new QueryResult { Links = page, Bucket = page.Error is null ? bucket : null };
            if (target.Bucket is not null && query.Limit > 0)
            {
                AddLinked(target, query, row => head.Site || row.Replica ? new BacklogVersion { Version = row } : null);
                page.OtherSources = !head.Site
                    && InboundStreamRules.SourcesOf(_rows, target.Bucket).Exists(inlet => !InboundStreamRules.IsSameSource(inlet, head));
            }

            return target;
        }

        if (WithLink(query.Link) is not { Links.Links: [var link], Bucket: { } source } result)
            return Refuse(ResultCode.ResultNotFound);
        BucketLink rules = source.Links.First(one => one.Id == link.Id);
        AddLinked(result, query, row =>
        {
            bool isCovered = _rows.Covers(rules, row);
            if (!isCovered && !(query.Uncovered && result.Cluster.FeatureLevel >= Feature.FullComparisons))
                return null;
            BacklogVersion described = Describe(result, link, _rows.Backlog(link.Id, row.Key, row.Slot), row);
            if (!isCovered)
                described.Uncovered = rules.Fits(row) ? SkipReason.SkipOlderThanRule : SkipReason.SkipNoRule;
            return described;
        });
        return result;
    }

    // Versions that are neither covered nor known to be at the target cost a comparison little, so a page holds more of them.
    private void AddLinked(QueryResult result, ListLinked query, Func<VersionRow, BacklogVersion?> describe)
    {
        (int limit, int compared) = (Limit(query.Limit, RowsMax), 0);
        byte[] prefix = KeySchema.Versions(result.Bucket.Id);
        byte[] end = query.Until.IsEmpty ? KeySchema.After(prefix) : [.. prefix, .. query.Until.Span, 0];
        using Shards.Disk.IKvCursor cursor = _view.CursorBefore(end);
        cursor.Seek([.. prefix, .. query.After.Span, 0]);
        for (int scanned = 0; cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0; cursor.Next())
        {
            if (compared == limit || result.Links.Versions.Count == limit * UncoveredPerRow || scanned++ == LinkedScanMax)
            {
                result.Truncated = true;
                return;
            }

            result.NextCursor = ByteString.CopyFrom(cursor.Key[prefix.Length..]);
            VersionRow row = VersionRow.Parser.ParseFrom(cursor.Value);
            if (describe(row) is not { } described)
            {
                result.Links.OwnVersions += query.Head is null ? 0u : 1;
                continue;
            }

            result.Links.Versions.Add(described);
            compared += described.IsCovered || described.Copy is not null ? 1 : 0;
            row.ClearData();
        }

        result.NextCursor = query.Until;
    }

    private BacklogVersion Describe(QueryResult result, ReplicationStreamRow link, BacklogEntry? due, VersionRow? row)
    {
        UploadRow? upload = row is { UploadId.IsEmpty: false } ? _rows.Upload(row.UploadId) : null;
        var described = new BacklogVersion
        {
            Backlog = due,
            Version = row,
            ChecksumAlgorithm = upload?.ChecksumAlgorithm ?? default,
            ChecksumType = upload?.ChecksumType ?? default,
        };

        if (row is not null && !link.Site)
        {
            row.Local = null;
            if (ObjectAcl.IsPublic(row) && _rows.AccessOf(result.Bucket).VoidsPublicAcls)
                ObjectAcl.Close(row);
        }

        // Only a foreign store needs these, and the newest version costs a seek.
        if (result.Links.Remotes[0].Merges)
            return described;
        described.Copy = _rows.Copy(link.Id, due?.Key ?? row!.Key, due is null ? row!.Slot : due.Slot);
        described.IsLatest = row is not null && row.Position.Equals(_rows.Newest(result.Bucket, row.Key)!.Position);
        return described;
    }

    private QueryResult Answer(ListLinkKeys query)
    {
        var result = new QueryResult { Links = new ReplicationPage() };
        if (query.Id.Length > 0)
        {
            result.Links.Keys.AddRange(_rows.LinkKey(query.Id) is { } key ? [key] : []);
            return result;
        }

        result.Links.Keys.AddRange(_rows.ReplicationKeyring());
        result.Links.InboundStreams.AddRange(
            PageOf(result, [KeySchema.InboundStreamTable], query.After, RowsMax).Select(one => InboundStreamRow.Parser.ParseFrom(one.Value)));
        return result;
    }

    private QueryResult Answer(ListFindings query)
    {
        if (WithLink(query.Link) is not { } result)
            return Refuse(ResultCode.ResultNotFound);
        byte[] prefix = KeySchema.OfLink(KeySchema.FindingTable, query.Link);
        result.Links.Findings.AddRange(
            PageOf(result, prefix, query.After, Limit(query.Limit, RowsMax)).Select(one => Finding.Parser.ParseFrom(one.Value)));
        return result;
    }

    // It comes from the due rows, so success rewrites no version.
    private ReplicationStatus StatusOf(BucketRow bucket, VersionRow row)
    {
        ReplicationStatus status = row.Replica ? ReplicationStatus.ReplicationReplica : ReplicationStatus.ReplicationNone;
        if (bucket.Links.Count == 0)
            return status;
        foreach (BucketLink link in bucket.Links.Where(one => !one.Site))
        {
            BacklogEntry? due = _rows.Backlog(link.Id, row.Key, row.Slot);
            if (due is { Live: true, Tries: > 0 })
                return ReplicationStatus.ReplicationFailed;
            if (due is { Live: true } || (_rows.Covers(link, row) && _rows.Link(link.Id)!.Awaits(row)))
                status = ReplicationStatus.ReplicationPending;
            else if (status == ReplicationStatus.ReplicationNone && _rows.Covers(link, row))
                status = ReplicationStatus.ReplicationCompleted;
        }

        return status;
    }

    private QueryResult WithRemotes() => new()
    {
        Cluster = _rows.Cluster(),
        Counters = _rows.Counters(),
        Links = new ReplicationPage { Remotes = { _rows.Remotes() } },
    };

    private QueryResult? WithLink(ulong id) => _rows.Link(id) is not { State: not ReplicationStreamState.Removed } link ? null : new()
    {
        Cluster = _rows.Cluster(),
        Counters = _rows.Counters(),
        Bucket = _rows.Bucket(link.BucketId),
        Links = new ReplicationPage { Links = { link }, Remotes = { _rows.Remote(link.Remote)! } },
    };
}
