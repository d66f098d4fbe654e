using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Creates and ends streams. A stream is active, then draining if its bucket is deleted with deletions still to send, then
/// removed. A removed stream may have millions of rows, so the worker sweeps them in steps and the stream's own row goes last.
/// Invariant: a bucket lists exactly its active streams. Unless a method says otherwise, the caller stores the bucket.
/// </summary>
internal sealed class StreamLifecycle(ApplyContext context, StreamCache streams)
{
    private const int StreamsOfBucketMax = 28;

    private readonly MetadataWriter _rows = context.Rows;

    private bool HasRuleHistory => context.HasFeature(Feature.RuleHistory);

    private bool HasTargetClaims => context.HasFeature(Feature.TargetClaims);

    /// <summary>Marks a stream as removed. The caller takes it out of its bucket.</summary>
    public static void End(ReplicationStreamRow stream)
    {
        // The sweep keeps its position in the cursor of the scan.
        (stream.State, stream.ScanCursor) = (ReplicationStreamState.Removed, ByteString.Empty);
    }

    /// <summary>Null if the bucket may replicate to these destinations.</summary>
    public CommandResult? CheckRules(BucketRow bucket, BucketLinks wanted)
    {
        if (wanted.Items.Count == 0)
            return null;
        if (!context.HasStamps)
            return NoStamps();
        return WhyInvalid(bucket, wanted) is { } why ? Refuse(ResultCode.ResultInvalidArgument, why) : null;
    }

    /// <summary>Replaces the rules of a bucket. A destination that stays keeps its stream, and so its backlog.</summary>
    public void SetRules(BucketRow bucket, IReadOnlyList<BucketLink> wanted)
    {
        List<BucketLink> unmatched = [.. bucket.Links.Where(link => !link.Site)];
        Assign(bucket.Links, [.. bucket.Links.Where(link => link.Site)]);
        ulong now = context.NextStamp()?.Index ?? 0;
        foreach (BucketLink link in wanted)
        {
            BucketLink? previous = unmatched.Find(old => old.Remote == link.Remote && old.Target == link.Target);

            // During a migration a new rule also covers what is imported, whose timestamps are old.
            SetStartTimes(link, previous, sinceIfNew: bucket.Move is null ? now : 0);
            if (previous is null)
            {
                AddDestination(bucket, link);
            }
            else
            {
                unmatched.Remove(previous);
                KeepDestination(bucket, link, previous, now);
            }
        }

        foreach (BucketLink link in unmatched)
        {
            RememberDestination(bucket, link);
            End(streams.Get(link.Id));
        }
    }

    /// <summary>Creates a stream. With <paramref name="scans"/> it first enqueues the existing versions.</summary>
    public ReplicationStreamRow Add(BucketRow bucket, BucketLink link, bool scans)
    {
        link.Id = ++_rows.Counters().LastLink;
        link.SkipsImported = TargetsMigrationSource(bucket, link, _rows.Migration(bucket.Id)?.Move.Remote);
        bucket.Links.Add(link);
        var stream = new ReplicationStreamRow
        {
            Id = link.Id,
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Owner = bucket.Owner,
            Remote = link.Remote,
            Target = link.Target,
            Site = link.Site,
            CreatedMs = context.TimeMs,
            Scanning = scans || bucket.Move is not null,
            Shared = ClaimTarget(bucket, link),
        };
        streams.Add(stream);
        return stream;
    }

    /// <summary>Creates the stream of a bucket to the other site.</summary>
    public ReplicationStreamRow AddOfSite(SiteRow site, BucketRow bucket)
        => Add(bucket, new BucketLink { Remote = site.Remote, Target = bucket.Name, Site = true }, scans: false);

    /// <summary>A migration begins in an empty bucket. Its rules are to cover all that the migration imports.</summary>
    public void PrepareForMigration(BucketRow bucket, string remote)
    {
        foreach (BucketLink link in bucket.Links)
        {
            link.SkipsImported = TargetsMigrationSource(bucket, link, remote);
            foreach (ReplicationFilter rule in link.Rules)
                rule.Since = 0;
            streams.Get(link.Id).RestartScan();
        }
    }

    /// <summary>The bucket is being deleted. The deletions that emptied it must still reach its targets.</summary>
    public void DrainAll(BucketRow bucket)
    {
        foreach (BucketLink link in bucket.Links)
        {
            ClaimTarget(bucket, link);
            ReplicationStreamRow stream = streams.Get(link.Id);
            (stream.State, stream.Scanning, stream.Check) = (ReplicationStreamState.Draining, false, null);

            // A standby learns from the settings that the bucket is gone.
            if (stream.Site || stream.Backlog == 0)
                End(stream);
        }
    }

    /// <summary>Ends a stream whatever its backlog, and stores its bucket without it.</summary>
    public void Remove(ReplicationStreamRow stream)
    {
        if (_rows.SourceOf(stream) is { } bucket)
        {
            if (bucket.LinkOf(stream) is { } link)
                RememberDestination(bucket, link);
            Assign(bucket.Links, [.. bucket.Links.Where(other => other.Id != stream.Id)]);
            context.Core.StoreBucket(bucket);
        }

        End(stream);
    }

    /// <summary>Deletes up to <paramref name="limit"/> rows of a removed stream, and the stream once none are left.</summary>
    public void Sweep(ReplicationStreamRow stream, int limit)
    {
        // In the order of their keys, because one cursor serves all of them.
        ReadOnlySpan<byte> tables =
        [
            KeySchema.BacklogTable, KeySchema.WaitingTable, KeySchema.FailingTable, KeySchema.S3ReplicaTable,
            KeySchema.FindingTable, KeySchema.WatchedKeyTable, KeySchema.HeldChangeTable, KeySchema.DegradedTable,
        ];
        foreach (byte table in tables)
        {
            foreach ((byte[] key, _) in _rows.Page(KeySchema.OfStream(table, stream.Id), stream.ScanCursor.Span, limit))
            {
                _rows.Delete(key);
                stream.ScanCursor = ByteString.CopyFrom(key);
                limit--;
            }

            if (limit == 0)
                return;
        }

        streams.Delete(stream);
    }

    private string? WhyInvalid(BucketRow bucket, BucketLinks wanted)
    {
        if (wanted.Items.Count > StreamsOfBucketMax)
            return $"A bucket replicates to at most {StreamsOfBucketMax} destinations.";
        bool hasDuplicates = wanted.Items.CountBy(link => (link.Remote, link.Target)).Any(count => count.Value > 1);
        if (hasDuplicates || wanted.Items.Any(link => link.Site))
            return "Each destination needs one link, and none is that of a site.";
        if (wanted.Items.FirstOrDefault(link => !_rows.MayReplicate(bucket, link)) is { } forbidden)
        {
            return $"The owner of the bucket may not replicate to {forbidden.Remote}/{forbidden.Target}. "
                + "An administrator allows it with 's3d admin remote set --allow'.";
        }

        if (!HasTargetClaims)
            return null;
        var sources = new TargetSources(_rows);
        return wanted.Items.Select(link => sources.Refusal(bucket, link)).OfType<string>().FirstOrDefault();
    }

    // A rule whose filter is unchanged keeps its start, so it goes on covering the same versions.
    private static void SetStartTimes(BucketLink link, BucketLink? previous, ulong sinceIfNew)
    {
        foreach (ReplicationFilter rule in link.Rules)
        {
            ReplicationFilter? same =
                previous?.Rules.FirstOrDefault(old => old.Prefix == rule.Prefix && old.Tags.Equals(rule.Tags));
            rule.Since = same?.Since ?? sinceIfNew;
        }
    }

    private void AddDestination(BucketRow bucket, BucketLink link)
    {
        if (HasRuleHistory)
            RuleHistory.Revive(bucket, link);
        Add(bucket, link, scans: link.History.Count > 0 || link.Rules.Any(rule => rule.Existing));
    }

    private void KeepDestination(BucketRow bucket, BucketLink link, BucketLink previous, ulong now)
    {
        (link.Id, link.SkipsImported) = (previous.Id, previous.SkipsImported);
        if (HasRuleHistory)
            Assign(link.History, RuleHistory.After(previous, link.Rules, now));
        bucket.Links.Add(link);
        if (!link.Rules.Equals(previous.Rules))
            streams.Get(link.Id).RestartScan();
    }

    // The replicas stay at the target when the stream ends, so the claim on the target and the rule history stay too.
    private void RememberDestination(BucketRow bucket, BucketLink link)
    {
        ClaimTarget(bucket, link);
        if (HasRuleHistory)
            RuleHistory.Retire(bucket, link, context.NextStamp()!.Index);
    }

    // True if an administrator lets the bucket share the target.
    private bool ClaimTarget(BucketRow bucket, BucketLink link)
        => !link.Site && HasTargetClaims && new TargetSources(_rows).Claim(bucket.Id, link.Remote, link.Target);

    // The source of a migration has the imported versions already, and would store them a second time.
    private static bool TargetsMigrationSource(BucketRow bucket, BucketLink link, string? migrationRemote)
        => !link.Site && link.Remote == migrationRemote && link.Target == bucket.Name;
}
