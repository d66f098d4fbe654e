using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Replication streams, their backlogs, the versions that a comparison reads, and inbound streams.</content>
public sealed partial class MetadataQueries
{
    private const int ComparisonScanMax = 5000, UncoveredPerRow = 3, WatchedRowsMax = 100;

    private QueryResult Answer(ListLinks query)
    {
        bool isOfOneBucket = query.Bucket.Length > 0;
        var page = new ReplicationPage
        {
            Remotes = { _rows.Remotes() },
            ReplicationHolds = _rows.JobCursor(ReplicationFlags.HeldLinksName),
        };
        var result = new QueryResult
        {
            Cluster = _rows.Cluster(),
            Counters = _rows.Counters(),
            Holds = HoldRows.Read(_rows),
            Links = page,
        };
        IEnumerable<ReplicationStreamRow> streams = isOfOneBucket
            ? _rows.Index.StreamsOf(query.Bucket)
            : new StreamListing(_rows, result).Streams(query, Limit(query.Limit, RowsMax));
        page.Links.AddRange(streams.Where(stream => query.Ended || stream.State != ReplicationStreamState.Removed));
        if (query.WithRules)
            DescribeRules(page);
        if (!isOfOneBucket)
            return result;

        page.Namesakes.AddRange(page.Links.Select(stream => stream.Target).Distinct().SelectMany(_rows.Index.StreamsTo)
            .Where(other => other.State == ReplicationStreamState.Active && other.Bucket != query.Bucket).Take(RowsMax));
        result.Bucket = _rows.Bucket(query.Bucket);
        return result.Bucket is null && page.Links.Count == 0 ? Refuse(ResultCode.ResultNoSuchBucket) : result;
    }

    private void DescribeRules(ReplicationPage page)
    {
        SiteRow site = _rows.Site() ?? new SiteRow();
        foreach (ReplicationStreamRow stream in page.Links.Where(stream => !stream.Site))
        {
            // The status must not call a stream current that a task has yet to pause or to scan.
            stream.Paused |= site.IsPausingAllStreams;
            stream.Scanning |= site.Tasks.Any(task => task.Kind switch
            {
                StoreTaskKind.ScanRulesOfRemote => task.Name == stream.Remote,
                StoreTaskKind.ScanStreamsOfKey => page.Remotes.Any(one => one.Name == stream.Remote && one.KeyId == task.Name),
                _ => false,
            });
            if (_rows.SourceOf(stream)?.LinkOf(stream) is not { } link)
                continue;
            if (link.Rules.Count == 0)
                page.Disabled.Add(stream.Id);
            else if (!link.Rules.Any(rule => rule is { Prefix: "", Tags.Count: 0 }))
                page.Filtered.Add(stream.Id);
        }
    }

    private QueryResult Answer(ListBacklog query)
    {
        if (ResultWithStream(query.Link) is not { Links.Links: [var stream] } result)
            return Refuse(ResultCode.ResultNotFound);
        if (query.Watched)
        {
            byte[] prefix = KeySchema.OfStream(KeySchema.WatchedKeyTable, stream.Id);
            result.Links.Watched.AddRange(
                PageOf(result, prefix, query.After, WatchedRowsMax).Select(row => WatchedKey.Parser.ParseFrom(row.Value)));
            return result;
        }

        foreach (BacklogEntry entry in BacklogPage(result, stream, query))
        {
            bool hasVersion = result.Bucket is not null && (entry.Live || query.Degraded);
            VersionRow? row = hasVersion ? _rows.InSlot(stream.BucketId, entry.Key, entry.Slot) : null;
            result.Links.Versions.Add(Describe(result, stream, entry, row));
        }

        return result;
    }

    private IEnumerable<BacklogEntry> BacklogPage(QueryResult result, ReplicationStreamRow stream, ListBacklog query)
    {
        int limit = Limit(query.Limit, RowsMax);
        if (query.Degraded)
            return Entries(KeySchema.OfStream(KeySchema.DegradedTable, stream.Id));
        if (query.Key.Length > 0)
            return Entries(KeySchema.Slots(KeySchema.BacklogTable, stream.Id, query.Key));
        (byte index, long sinceMs, long count) = query.Failing
            ? (KeySchema.FailingTable, stream.FailingSinceMs, stream.Failing)
            : (KeySchema.WaitingTable, stream.WaitingSinceMs, stream.Backlog - stream.Failing);

        // Without the count and the lower bound, a seek would step over each deleted row that is not compacted yet.
        if (count == 0)
            return [];
        byte[] first = KeySchema.Numbered(index, stream.Id, (ulong)sinceMs);
        ByteString start = query.After.Span.SequenceCompareTo(first) > 0 ? query.After : ByteString.CopyFrom(first);
        HashSet<ulong> inFlight = [.. query.InFlight];
        var rows = PageOf(result, KeySchema.OfStream(index, stream.Id), start, limit + inFlight.Count)
            .Select(row => (row.Key, Entry: BacklogEntry.Parser.ParseFrom(_view.Get(row.Value))))
            .Where(row => !inFlight.Contains(row.Entry.Last)).Take(limit + 1).ToList();
        if (rows.Count > limit)
            (result.Truncated, result.NextCursor) = (true, ByteString.CopyFrom(rows[limit - 1].Key));
        return rows.Take(limit).Select(row => row.Entry);

        IEnumerable<BacklogEntry> Entries(byte[] prefix)
            => PageOf(result, prefix, query.After, limit).Select(row => BacklogEntry.Parser.ParseFrom(row.Value));
    }

    private QueryResult Answer(ListLinked query) => query.Head is null ? ListSourceVersions(query) : ListReplicas(query);

    // The target's side of a comparison.
    private QueryResult ListReplicas(ListLinked query)
    {
        ReplicationHeader header = query.Head;
        BucketRow? bucket = _rows.Bucket(header.Target);
        var page = new ReplicationPage { Error = InboundStreamRules.Refusal(_rows, header, bucket), Peer = _rows.MarkOf(bucket) };
        var result = new QueryResult { Links = page, Bucket = page.Error is null ? bucket : null };
        if (result.Bucket is null || query.Limit == 0)
            return result;
        AddVersionsToCompare(result, query, row => header.Site || row.Replica ? new BacklogVersion { Version = row } : null);
        page.OtherSources = !header.Site && InboundStreamRules.SourcesOf(_rows, result.Bucket)
            .Exists(source => !InboundStreamRules.IsSameSource(source, header));
        return result;
    }

    // The source's side of a comparison.
    private QueryResult ListSourceVersions(ListLinked query)
    {
        if (ResultWithStream(query.Link) is not { Links.Links: [var stream], Bucket: { } bucket } result)
            return Refuse(ResultCode.ResultNotFound);
        BucketLink link = bucket.LinkOf(stream)!;
        bool listsUncovered = query.Uncovered && result.Cluster.FeatureLevel >= Feature.FullComparisons;
        AddVersionsToCompare(result, query, row =>
        {
            bool isCovered = _rows.Covers(link, row);
            if (!isCovered && !listsUncovered)
                return null;
            BacklogVersion described = Describe(result, stream, _rows.Backlog(stream.Id, row.Key, row.Slot), row);
            if (!isCovered)
                described.Uncovered = link.Fits(row) ? SkipReason.SkipOlderThanRule : SkipReason.SkipNoRule;
            return described;
        });
        return result;
    }

    // Versions that are neither covered nor known to be at the target cost a comparison little, so a page holds more of them.
    private void AddVersionsToCompare(QueryResult result, ListLinked query, Func<VersionRow, BacklogVersion?> describe)
    {
        (int limit, int compared) = (Limit(query.Limit, RowsMax), 0);
        byte[] prefix = KeySchema.Versions(result.Bucket.Id);

        // The other cluster compares positions, and a sole version is stored behind its position.
        ReadOnlySpan<byte> lastKey = query.Until.Span[..Math.Max(0, query.Until.Length - KeySchema.PositionBytes)];
        byte[] end = [.. prefix, .. lastKey, .. KeySchema.SoleSuffix, 0];
        using Shards.Disk.IKvCursor cursor = _view.CursorBefore(end);
        cursor.Seek([.. prefix, .. query.After.Span, 0]);
        for (int scanned = 0; cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0; cursor.Next())
        {
            VersionRow row = VersionRow.Parser.ParseFrom(cursor.Value);
            byte[] place = KeySchema.PlaceOf(row);
            if (place.AsSpan().SequenceCompareTo(query.After.Span) <= 0)
                continue;
            if (!query.Until.IsEmpty && place.AsSpan().SequenceCompareTo(query.Until.Span) > 0)
                break;
            if (compared == limit || result.Links.Versions.Count == limit * UncoveredPerRow || scanned++ == ComparisonScanMax)
            {
                result.Truncated = true;
                return;
            }

            result.NextCursor = ByteString.CopyFrom(place);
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

    // A slot as the worker is to send it.
    private BacklogVersion Describe(QueryResult result, ReplicationStreamRow stream, BacklogEntry? entry, VersionRow? row)
    {
        UploadRow? upload = row is { UploadId.IsEmpty: false } ? _rows.Upload(row.UploadId) : null;
        var described = new BacklogVersion
        {
            Backlog = entry,
            Version = row,
            ChecksumAlgorithm = upload?.ChecksumAlgorithm ?? default,
            ChecksumType = upload?.ChecksumType ?? default,
        };

        // A log index means nothing to another cluster, and an older one would store it as an unknown field.
        row?.Since = 0;

        // Only the standby gets the row as it is. Other targets get the ACL that is in effect.
        if (row is not null && !stream.Site)
        {
            row.Local = null;
            if (ObjectAcl.IsPublic(row) && _rows.AccessOf(result.Bucket).VoidsPublicAcls)
                ObjectAcl.Close(row);
        }

        // Only a third-party S3 target needs these, and the newest version costs a seek.
        if (result.Links.Remotes[0].Merges)
            return described;
        described.Copy = _rows.S3ReplicaOf(stream.Id, entry?.Key ?? row!.Key, entry is null ? row!.Slot : entry.Slot);
        described.IsLatest = row is not null && row.Position.Equals(_rows.Newest(result.Bucket, row.Key)!.Position);
        return described;
    }

    private QueryResult Answer(ListLinkKeys query)
    {
        var result = new QueryResult { Links = new ReplicationPage() };
        if (query.Id.Length > 0)
        {
            result.Links.Keys.AddRange(_rows.ReplicationKey(query.Id) is { } key ? [key] : []);
            return result;
        }

        result.Links.Keys.AddRange(_rows.ReplicationKeys());
        result.Links.InboundStreams.AddRange(new StreamListing(_rows, result).InboundStreams(query, RowsMax));
        return result;
    }

    private QueryResult Answer(ListFindings query)
    {
        if (ResultWithStream(query.Link) is not { } result)
            return Refuse(ResultCode.ResultNotFound);
        byte[] prefix = KeySchema.OfStream(KeySchema.FindingTable, query.Link);
        result.Links.Findings.AddRange(
            PageOf(result, prefix, query.After, Limit(query.Limit, RowsMax)).Select(row => Finding.Parser.ParseFrom(row.Value)));
        return result;
    }

    // The replication status of a version is derived from the backlog, so an acknowledgement rewrites no version.
    private ReplicationStatus StatusOf(BucketRow bucket, VersionRow row)
    {
        ReplicationStatus status = row.Replica ? ReplicationStatus.ReplicationReplica : ReplicationStatus.ReplicationNone;
        if (bucket.Links.Count == 0)
            return status;
        foreach (BucketLink link in bucket.Links.Where(link => !link.Site))
        {
            BacklogEntry? entry = _rows.Backlog(link.Id, row.Key, row.Slot);
            if (entry is { Live: true, HasFailed: true })
                return ReplicationStatus.ReplicationFailed;
            if (entry is { Live: true } || (_rows.Covers(link, row) && _rows.Stream(link.Id)!.AwaitsScan(row)))
                status = ReplicationStatus.ReplicationPending;
            else if (status == ReplicationStatus.ReplicationNone && _rows.Covers(link, row))
                status = ReplicationStatus.ReplicationCompleted;
        }

        return status;
    }

    // Null if the stream has ended.
    private QueryResult? ResultWithStream(ulong id)
    {
        if (_rows.Stream(id) is not { State: not ReplicationStreamState.Removed } stream)
            return null;
        stream.Paused |= _rows.Site() is { IsPausingAllStreams: true };
        return new QueryResult
        {
            Cluster = _rows.Cluster(),
            Counters = _rows.Counters(),
            Bucket = _rows.SourceOf(stream),
            Links = new ReplicationPage { Links = { stream }, Remotes = { _rows.Remote(stream.Remote)! } },
        };
    }
}
