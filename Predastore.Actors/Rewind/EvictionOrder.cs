using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Evicts a given amount: pass by pass, and within a pass from the largest history first, so that a scratch bucket cannot flush
/// the history of the others. For one round.
/// </summary>
/// <param name="parts">The metadata and the clocks.</param>
/// <param name="cursors">Outlive the round.</param>
/// <param name="cluster">The response to <see cref="GetCluster"/>.</param>
/// <param name="evictable">The evictable part of each history.</param>
internal sealed class EvictionOrder(ExpiryParts parts, EvictionCursors cursors, QueryResult cluster, RewindRow[] evictable)
{
    private const long RoundMsMax = 2000;

    // RocksDB returns the space of deleted rows only when enough of them make a compaction worth its cost.
    private const double CompactedShare = 1 / 16.0;

    private readonly long _endMs = parts.UptimeMs + RoundMsMax;
    private readonly Footprint _stored = Footprint.Stored(cluster);
    private readonly Dictionary<ulong, Footprint> _left =
        evictable.ToDictionary(row => row.BucketId, row => Footprint.Of(row, Footprint.Stored(cluster)));

    /// <summary>What this round has evicted.</summary>
    public Footprint Freed { get; private set; }

    /// <summary>True if the round has run out of time.</summary>
    public bool IsCutShort => parts.UptimeMs >= _endMs;

    private bool IsSelective => cluster.Cluster.FeatureLevel >= Feature.RewindByNeed;

    /// <summary>What this round has already evicted counts toward the need.</summary>
    public async Task EvictAsync(SpaceNeed need, CancellationToken cancel)
    {
        await RunPassesAsync(need, cancel).ConfigureAwait(false);
        if (Lacking(need) > 0 && !IsCutShort && cursors.TryRestart(evictable, parts.UptimeMs))
            await RunPassesAsync(need, cancel).ConfigureAwait(false);
    }

    private double Lacking(SpaceNeed need) => need.Bytes - need.Volume.BytesOf(Freed);

    private async Task RunPassesAsync(SpaceNeed need, CancellationToken cancel)
    {
        foreach (EvictionPass pass in Enum.GetValues<EvictionPass>())
        {
            Footprint left = _left.Values.Aggregate(default(Footprint), (sum, one) => sum.Plus(one));
            double lacking = Lacking(need), inRows = need.Volume.Replicas * left.MetadataBytes;
            if (lacking <= 0)
                return;
            if (!pass.DeletesRows())
            {
                if (need.Volume.DataShare > 0 && left.DataBytes > 0)
                    await RunAsync(pass, need, cancel).ConfigureAwait(false);
                continue;
            }

            // Deleting rows shortens the window of the whole bucket, so it must be worth that.
            bool isMostlyData = inRows * EvictionRules.MetadataExpansion < need.Volume.DataShare * need.Volume.DataOf(left);
            if (inRows == 0 || isMostlyData || inRows * EvictionRules.MetadataExpansion < lacking - need.OptionalBytes)
                continue;
            double least = CompactedShare * need.Volume.Replicas * Footprint.AllMetadataBytes(cluster);
            double extra = need.IsAwaited && Freed.MetadataBytes == 0 ? Math.Max(0, least - lacking) : 0;
            await RunAsync(pass, need with { Bytes = need.Bytes + extra }, cancel).ConfigureAwait(false);
        }
    }

    private async Task RunAsync(EvictionPass pass, SpaceNeed need, CancellationToken cancel)
    {
        double share = pass.DeletesRows() ? need.Volume.Replicas : need.Volume.DataShare;
        PriorityQueue<RewindRow, double> largest = new(evictable.Select(row => (row, -SizeOf(row))));
        while (Lacking(need) > 0 && !IsCutShort && largest.TryDequeue(out RewindRow? bucket, out _))
        {
            double lacking = Lacking(need) / share;
            double lead = SizeOf(bucket) - (largest.TryPeek(out RewindRow? next, out _) ? SizeOf(next) : 0);
            long bytes = (long)Math.Ceiling(Math.Clamp(lead, lacking / (largest.Count + 1), lacking));
            if (await (IsSelective ? StepAsync(bucket, pass, bytes, need, cancel) : StepOldestAsync(bucket, bytes, cancel))
                .ConfigureAwait(false))
                largest.Enqueue(bucket, -SizeOf(bucket));
        }

        double SizeOf(RewindRow row)
            => pass.DeletesRows() ? _left[row.BucketId].MetadataBytes : need.Volume.DataOf(_left[row.BucketId]);
    }

    // Returns false if the bucket has nothing more for this pass.
    private async Task<bool> StepAsync(RewindRow bucket, EvictionPass pass, long bytes, SpaceNeed need, CancellationToken cancel)
    {
        var find = new FindEvictable { BucketId = bucket.BucketId, Pass = pass, Bytes = bytes };
        find.IsLogical = need.Volume.IsLogical;
        (find.From, find.Until, find.NowMs) = (cursors[bucket, pass], need.Until, parts.NowMs);
        if (parts.Rows.Ask(new Query { Rewind = new() { Evictable = find } })?.Rewind is not { Evictable: { } chosen } found)
            return false;
        if (chosen.Rows.Count > 0)
        {
            CommandResult result = await parts.Rows.ProposeAsync(new ChangeRewind { Evict = chosen }, cancel)
                .ConfigureAwait(false);
            if (result.Rewind is not { FreedRows: > 0 } page)
                return false;
            Count(bucket, new Footprint(page.FreedBytes - page.FreedSavedBytes, page.FreedMetadataBytes, page.FreedSavedBytes));
        }

        cursors[bucket, pass] = chosen.Next;
        return found.More;
    }

    // Feature level 4 can only free the oldest rows.
    private async Task<bool> StepOldestAsync(RewindRow bucket, long bytes, CancellationToken cancel)
    {
        var list = new QueryRewind { Buckets = new ListRewind { BucketId = bucket.BucketId } };
        if (parts.Rows.Ask(new Query { Rewind = list })?.Rewind?.Buckets is not [{ Row: { Rows: > 0 } now }])
            return false;
        var evict = new ExpireRewind { BucketId = now.BucketId, EvictBytes = bytes, IfHorizon = now.Horizon };
        CommandResult result = await parts.Rows.ProposeAsync(new ChangeRewind { Expire = evict }, cancel).ConfigureAwait(false);
        if (result.Rewind is not { FreedRows: > 0 } page)
            return false;
        Count(bucket, Footprint.Of(new RewindRow { Rows = page.FreedRows, Bytes = page.FreedBytes }, _stored));
        return true;
    }

    private void Count(RewindRow bucket, Footprint freed)
        => (Freed, _left[bucket.BucketId]) = (Freed.Plus(freed), _left[bucket.BucketId].Plus(freed.Times(-1)));
}

/// <summary>The bytes that a file system needs back.</summary>
/// <param name="Volume">The file system.</param>
/// <param name="Bytes">On it.</param>
/// <param name="Until">History from after this log index stays, because the writes in question came before it.</param>
internal sealed record SpaceNeed(Volume Volume, double Bytes, ulong Until = ulong.MaxValue)
{
    /// <summary>True if a write was refused.</summary>
    public bool IsAwaited { get; init; }

    /// <summary>The part of the bytes that the write can do without.</summary>
    public double OptionalBytes => IsAwaited ? EvictionRules.Margin(Volume) : 0;
}
