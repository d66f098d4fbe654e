using Predastore.Actors.Client;
using Predastore.Actors.Hosting;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Object data cannot be read without its metadata, and the metadata replicas may all be lost while the data disks survive. So
/// M+1 data disks each hold an encrypted copy: a snapshot plus the Raft log since. This worker maintains the copies of one node
/// in the background. One caller at a time, except for the properties. Invariants:
/// <list type="bullet">
/// <item>a copy is only appended to, and only with entries of its own history;</item>
/// <item>it is deleted only after complete, current copies have replaced it, or to make room beside a verified one;</item>
/// <item>a copy of another or an unknown history is also kept as long as a safety hold keeps unknown shards.</item>
/// </list>
/// </summary>
/// <param name="services">Its dependencies.</param>
/// <param name="distribution">The copies of other nodes.</param>
/// <param name="stopping">Cancels a snapshot, which outlives the round that starts it.</param>
internal sealed class MetadataCopyWorker(
    MetadataCopyServices services, MetadataCopyDistribution distribution, CancellationToken stopping)
{
    private const int AppendsPerRoundMax = 32;

    private static readonly TimeSpan SourceRetryAfter = TimeSpan.FromSeconds(5);

    private readonly MetadataCopyHistory _history = new(services);
    private volatile MetadataCopyDisk[] _disks = [];
    private long? _sourceFailedAt;

    public IReadOnlyList<MetadataCopyDisk> Disks => _disks;

    /// <summary>The snapshot that is being written, or the last one.</summary>
    public Task Snapshot { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// This node's counts as of the last round. Before the first round, other nodes must not take over its share.
    /// </summary>
    public CopyCount Count { get; private set; } = new() { Usable = int.MaxValue };

    /// <summary>The master keys without which a restore from this node's copies would fail.</summary>
    public IReadOnlyList<ulong> NeededKeys { get; private set; } = [];

    /// <summary>The lowest end of a copy that may be continued.</summary>
    public ulong LowestEnd => Copies.Where(copy => copy.State != MetadataCopyState.Stopped).Select(copy => copy.Stored.End.Index)
        .DefaultIfEmpty(ulong.MaxValue).Min();

    private IEnumerable<MetadataCopyHandle> Copies => _disks.SelectMany(disk => disk.Copies);

    /// <summary>Runs one round. It queries the metadata group only if a copy is new, missing or obsolete.</summary>
    /// <exception cref="Metadata.StoreException">The metadata group does not respond.</exception>
    public async Task RunRoundAsync(ClusterView cluster, IEnumerable<DataDisk> open, CancellationToken cancel)
    {
        MetadataCopyDisk[] before = _disks;
        _disks = [.. open.Select(disk => Array.Find(before, known => known.Disk == disk) ?? new(services, disk))];
        foreach (MetadataCopyDisk closed in before.Except(_disks))
            closed.Close();
        await Task.WhenAll(_disks.Select(disk => disk.ScanAsync(cancel))).ConfigureAwait(false);
        foreach (MetadataCopyHandle found in Copies.Where(copy => copy.State == MetadataCopyState.Found))
            await _history.CompareAsync(found, cancel).ConfigureAwait(false);
        await FollowAsync(all: false, cancel).ConfigureAwait(false);
        if (Plan(cluster) is { NeedCopy: [], Obsolete: [] })
            return;

        // Nothing is deleted on the basis of a cached view.
        cluster = await _history.RefreshAsync(cluster, cancel).ConfigureAwait(false);
        RoundPlan plan = Plan(cluster);
        foreach (MetadataCopyHandle copy in plan.Obsolete)
            await copy.Disk.DeleteAsync(copy, cancel).ConfigureAwait(false);
        foreach (MetadataCopyHandle copy in plan.InTheWay.Except(plan.Obsolete))
            await copy.Disk.MakeRoomAsync(copy, cancel).ConfigureAwait(false);
        if (plan.NeedCopy.Count > 0)
            StartSnapshot(plan.NeedCopy, cluster);
    }

    /// <summary>Appends new entries to the copies.</summary>
    /// <param name="all">True to write the bookkeeping of an idle cluster too.</param>
    /// <param name="cancel">Cancels the wait.</param>
    public async Task FollowAsync(bool all, CancellationToken cancel)
    {
        // Copies of one snapshot have the same key, so their blocks are encrypted once.
        foreach (var group in Copies.Where(copy => copy.State == MetadataCopyState.Following)
            .GroupBy(copy => (copy.Stored.End, Key: Google.Protobuf.ByteString.CopyFrom(copy.Key!.Bytes.Span))).ToList())
        {
            List<MetadataCopyHandle> copies = [.. group];
            copies.ForEach(copy => copy.HasCaughtUp = false);
            await FollowAsync(copies, group.Key.End, all, cancel).ConfigureAwait(false);
        }
    }

    private static bool IsOfRunningHistory(MetadataCopyHandle copy, ClusterView cluster)
        => copy.Stored.Manifest?.Origin == cluster.Counters.Origin;

    private static bool MayDelete(MetadataCopyHandle copy, ClusterView cluster, bool isReplaced)
    {
        if (copy.Stored.IsUnfinished)
            return copy.State == MetadataCopyState.Stopped;
        if (!isReplaced)
            return false;
        if (IsOfRunningHistory(copy, cluster) || !cluster.Holds.KeepsUnknownShards)
            return true;

        // A copy that has followed the log across a recorded rollback only duplicates the running history.
        return copy.IsCurrent;
    }

    // A disk that lacks the room for all new copies gets one at a time.
    private static void PlanSnapshots(
        RoundPlan plan, MetadataCopyDisk disk, MetadataCopyHandle[] kept, int missing, ClusterView cluster)
    {
        bool hasRoom = disk.HasRoomFor(missing);
        plan.NeedCopy.AddRange(Enumerable.Repeat(disk, hasRoom ? missing : 1));
        if (hasRoom)
            return;
        plan.InTheWay.AddRange(disk.Copies.Except(kept)
            .Where(copy => IsOfRunningHistory(copy, cluster) && disk.Copies.Exists(other => other != copy && other.IsCurrent))
            .Where(copy => !copy.IsHealthy || MetadataCopyRules.MakesEnoughRoom(copy, cluster))
            .OrderBy(copy => copy.IsCurrent).Take(1));
    }

    private async Task FollowAsync(List<MetadataCopyHandle> copies, MetadataCopyEnd end, bool all, CancellationToken cancel)
    {
        TailState state = TailState.More;
        for (int appends = 0; ; appends++)
        {
            copies.RemoveAll(copy => !copy.Disk.IsReady || copy.Stored.End != end);
            if (copies.Count == 0 || state != TailState.More || appends == AppendsPerRoundMax)
                break;
            TailReply reply = await services.Source.ReadTailAsync(end.Request(all), cancel).ConfigureAwait(false);
            state = reply.State;
            if (LogBlock.Encrypt(copies[0].Key!, end, reply.Entries) is not [.., var last] blocks)
                continue;
            await Task.WhenAll(copies.GroupBy(copy => copy.Disk).Select(disk => disk.Key.AppendAsync(disk, blocks, cancel)))
                .ConfigureAwait(false);
            end = last.End;
        }

        foreach (MetadataCopyHandle copy in copies)
        {
            copy.HasCaughtUp = state == TailState.Complete;
            if (state == TailState.Gap)
                copy.State = MetadataCopyState.Stopped;
            else if (state == TailState.Diverged)
                await _history.DivergeAsync(copy, cancel).ConfigureAwait(false);
        }
    }

    // Also updates Count and NeededKeys.
    private RoundPlan Plan(ClusterView cluster)
    {
        // Read this first: a snapshot that ends during the planning would otherwise be started again.
        bool isWriting = !Snapshot.IsCompleted;
        int perDisk = MetadataCopyRules.CopiesPerDisk(cluster);
        MetadataCopyDisk[] usable = UsableDisks(cluster);
        MetadataCopyDisk[] chosen = usable[..distribution.ShareOf(cluster, usable.Length)];
        Count = new CopyCount
        {
            Usable = usable.Length,
            Current = chosen.Count(disk => disk.Copies.Count(copy => copy.IsCurrent) >= perDisk),
        };
        bool clusterHasEnough = distribution.RecordOwn(cluster, Count.Current);
        NeededKeys = [.. Copies.Where(copy => IsOfRunningHistory(copy, cluster) && (!clusterHasEnough || copy.IsHealthy))
            .SelectMany(copy => copy.Stored.Manifest!.NeededKeys).Distinct()];

        var plan = new RoundPlan([], [], []);
        foreach (MetadataCopyDisk disk in _disks
            .Where(disk => disk.IsReady && !disk.Copies.Exists(copy => copy.State == MetadataCopyState.Found)))
        {
            int wanted = chosen.Contains(disk) ? perDisk : 0;

            // Under heavy overwrites, a new copy is worth compacting before it is current. It still replaces the older ones.
            MetadataCopyHandle[] best = [.. disk.Copies
                .Where(copy => copy.IsHealthy && !MetadataCopyRules.IsOutdated(copy, cluster, services.Replica()))
                .OrderBy(copy => MetadataCopyRules.IsWorthCompacting(copy, cluster))
                .ThenByDescending(copy => copy.Stored.Start.Index).Take(wanted)];
            MetadataCopyHandle[] kept = Array.FindAll(best, copy => !MetadataCopyRules.IsWorthCompacting(copy, cluster));
            bool isReplaced = wanted == 0 ? clusterHasEnough : best.Count(copy => copy.IsCurrent) == wanted;
            if (isReplaced && wanted > 0 && kept.Length == wanted)
                disk.ForgetFailures();
            MetadataCopyHandle[] obsolete =
                [.. disk.Copies.Except(best).Where(copy => MayDelete(copy, cluster, isReplaced && !isWriting))];
            plan.Obsolete.AddRange(obsolete);

            // The deletion of a current copy may free the room for the next snapshot.
            if (!isWriting && disk.TakesSnapshot && kept.Length < wanted && !obsolete.Any(copy => copy.IsCurrent))
                PlanSnapshots(plan, disk, kept, wanted - kept.Length, cluster);
        }

        return plan;
    }

    // In order of preference: disks without a recent failure, that would outlive the replica, and that have a healthy copy.
    private MetadataCopyDisk[] UsableDisks(ClusterView cluster) =>
    [
        .. _disks.Where(disk => disk.IsUsable && cluster.Ring.Nodes.ContainsKey(disk.Disk.Id))
            .OrderBy(disk => disk.Fault is not null && !disk.Copies.Exists(copy => copy.IsHealthy))
            .ThenBy(disk => services.Source.IsOn(disk.Disk))
            .ThenBy(disk => (!disk.Copies.Exists(copy => copy.IsHealthy), disk.Fault is not null, disk.Disk.Id)),
    ];

    private void StartSnapshot(List<MetadataCopyDisk> disks, ClusterView cluster)
    {
        if (!Snapshot.IsCompletedSuccessfully
            && services.Time.GetElapsedTime(_sourceFailedAt ??= services.Time.GetTimestamp()) < SourceRetryAfter)
            throw new ExpectedFault($"the metadata snapshot failed: {Snapshot.Exception?.InnerException?.Message ?? "timeout"}");
        _sourceFailedAt = null;
        ulong key = services.Masters.All
            .FirstOrDefault(own => cluster.MasterKey.Span.SequenceEqual(own.Fingerprint(cluster.ClusterId)))
            ?.Id ?? throw new ExpectedFault("this node lacks the current master key");
        Snapshot = Task.Run(
            () => services.Source.ReadSnapshotAsync(
                rows => new MetadataCopyWriter(services, rows, stopping).RunAsync(disks, key), stopping),
            stopping);
    }

    /// <param name="NeedCopy">A disk for each copy that must be created.</param>
    /// <param name="Obsolete">The copies that may be deleted.</param>
    /// <param name="InTheWay">Outdated copies whose space the new ones need.</param>
    private sealed record RoundPlan(
        List<MetadataCopyDisk> NeedCopy, List<MetadataCopyHandle> Obsolete, List<MetadataCopyHandle> InTheWay);
}
