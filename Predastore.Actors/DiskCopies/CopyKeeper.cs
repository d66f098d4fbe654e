using Predastore.Actors.Client;
using Predastore.Actors.Hosting;

namespace Predastore.Actors.DiskCopies;

/// <summary>
/// Keeps the copies of the metadata on the disks of one node. One caller at a time, except for the properties. Invariants:
/// <list type="bullet">
/// <item>a copy is only appended to, and only with entries of its own history;</item>
/// <item>it is deleted only after complete, current copies have replaced it;</item>
/// <item>one of another or an unknown history also waits until no hold keeps unknown shards.</item>
/// </list>
/// </summary>
/// <param name="parts">What it works with.</param>
/// <param name="spread">The copies of other nodes.</param>
/// <param name="stopping">Ends a snapshot, which outlives the round that starts it.</param>
internal sealed class CopyKeeper(CopyParts parts, CopySpread spread, CancellationToken stopping)
{
    private const int AppendsPerRoundMax = 32;

    private static readonly TimeSpan SourceRetryAfter = TimeSpan.FromSeconds(5);

    private readonly CopyHistory _history = new(parts);
    private volatile CopyDisk[] _disks = [];
    private long? _sourceFailedAt;

    public IReadOnlyList<CopyDisk> Disks => _disks;

    /// <summary>The snapshot that is being written, or the last one.</summary>
    public Task Snapshot { get; private set; } = Task.CompletedTask;

    /// <summary>As of the last round. Before the first, other nodes must not take over this node's share.</summary>
    public CopyCount Count { get; private set; } = new() { Usable = int.MaxValue };

    /// <summary>The master keys without which a restore from this node's copies would fail.</summary>
    public IReadOnlyList<ulong> NeededKeys { get; private set; } = [];

    /// <summary>The lowest end of a copy that may be continued.</summary>
    public ulong LowestEnd => Copies.Where(copy => copy.State != CopyState.Stopped).Select(copy => copy.Stored.End.Index)
        .DefaultIfEmpty(ulong.MaxValue).Min();

    private IEnumerable<KeptCopy> Copies => _disks.SelectMany(disk => disk.Copies);

    /// <summary>One round. While the copies are as they should be, it asks the metadata group nothing.</summary>
    /// <exception cref="Metadata.StoreException">The metadata group does not respond.</exception>
    public async Task KeepAsync(ClusterView cluster, IEnumerable<DataDisk> open, CancellationToken cancel)
    {
        CopyDisk[] before = _disks;
        _disks = [.. open.Select(disk => Array.Find(before, known => known.Disk == disk) ?? new CopyDisk(parts, disk))];
        foreach (CopyDisk closed in before.Except(_disks))
            closed.Close();
        await Task.WhenAll(_disks.Select(disk => disk.ReadAsync(cancel))).ConfigureAwait(false);
        foreach (KeptCopy found in Copies.Where(copy => copy.State == CopyState.Found))
            await _history.CompareAsync(found, cancel).ConfigureAwait(false);
        await FollowAsync(all: false, cancel).ConfigureAwait(false);
        if (Plan(cluster) is ([], []))
            return;
        cluster = await _history.RefreshAsync(cluster, cancel).ConfigureAwait(false);
        (List<CopyDisk> lacking, List<KeptCopy> replaced) = Plan(cluster);
        foreach (KeptCopy copy in replaced)
            await copy.Disk.DeleteAsync(copy, cancel).ConfigureAwait(false);
        if (lacking.Count > 0)
            StartSnapshot(lacking, cluster);
    }

    /// <summary>Appends new entries to the copies.</summary>
    /// <param name="all">True to write the bookkeeping of an idle cluster too.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task FollowAsync(bool all, CancellationToken cancel)
    {
        // Copies of one snapshot have the same key, so their blocks are encrypted once.
        foreach (var same in Copies.Where(copy => copy.State == CopyState.Following)
            .GroupBy(copy => (copy.Stored.End, Key: Google.Protobuf.ByteString.CopyFrom(copy.Key!.Bytes.Span))).ToList())
        {
            List<KeptCopy> copies = [.. same];
            copies.ForEach(copy => copy.HasCaughtUp = false);
            await FollowAsync(copies, same.Key.End, all, cancel).ConfigureAwait(false);
        }
    }

    private async Task FollowAsync(List<KeptCopy> copies, CopyEnd end, bool all, CancellationToken cancel)
    {
        TailState state = TailState.More;
        for (int appends = 0; ; appends++)
        {
            copies.RemoveAll(copy => !copy.Disk.IsReady || copy.Stored.End != end);
            if (copies.Count == 0 || state != TailState.More || appends == AppendsPerRoundMax)
                break;
            TailReply reply = await parts.Source.ReadTailAsync(end.Request(all), cancel).ConfigureAwait(false);
            state = reply.State;
            if (LogBlock.Seal(copies[0].Key!, end, reply.Entries) is not [.., var last] blocks)
                continue;
            await Task.WhenAll(copies.GroupBy(copy => copy.Disk).Select(disk => disk.Key.AppendAsync(disk, blocks, cancel)))
                .ConfigureAwait(false);
            end = last.End;
        }

        foreach (KeptCopy copy in copies)
        {
            copy.HasCaughtUp = state == TailState.Complete;
            if (state == TailState.Gap)
                copy.State = CopyState.Stopped;
            else if (state == TailState.Diverged)
                await _history.DivergeAsync(copy, cancel).ConfigureAwait(false);
        }
    }

    // The disks that need a new copy, and the copies that may be deleted. It also updates what the node reports.
    private (List<CopyDisk> Lacking, List<KeptCopy> Replaced) Plan(ClusterView cluster)
    {
        // Read this first: a snapshot that ends during the planning would otherwise be started again.
        bool isWriting = !Snapshot.IsCompleted;
        int perDisk = CopyRules.CopiesPerDisk(cluster);
        CopyDisk[] usable = [.. _disks.Where(disk => disk.IsUsable && cluster.Ring.Nodes.ContainsKey(disk.Disk.Id))
            .OrderBy(disk => (!disk.Copies.Exists(copy => copy.IsHealthy), disk.Fault is not null, disk.Disk.Id))];
        CopyDisk[] chosen = usable[..spread.ShareOf(cluster, usable.Length)];
        Count = new CopyCount
        {
            Usable = usable.Length,
            Current = chosen.Count(disk => disk.Copies.Count(copy => copy.IsCurrent) >= perDisk),
        };
        bool hasEnough = spread.Count(cluster, Count.Current);
        NeededKeys = [.. Copies.Where(copy => IsOwn(copy) && (!hasEnough || copy.IsHealthy))
            .SelectMany(copy => copy.Stored.Manifest!.NeededKeys).Distinct()];

        (List<CopyDisk> lacking, List<KeptCopy> replaced) = ([], []);
        foreach (CopyDisk disk in _disks
            .Where(disk => disk.IsReady && !disk.Copies.Exists(copy => copy.State == CopyState.Found)))
        {
            int wanted = chosen.Contains(disk) ? perDisk : 0;
            KeptCopy[] kept = [.. disk.Copies
                .Where(copy => copy.IsHealthy && !CopyRules.IsOutdated(copy, cluster, parts.Replica()))
                .OrderByDescending(copy => copy.Stored.Start.Index).Take(wanted)];
            bool isReplaced = wanted == 0 ? hasEnough : kept.Count(copy => copy.IsCurrent) == wanted;
            if (isReplaced && wanted > 0)
                disk.ForgetFailures();
            if (!isWriting && disk.TakesSnapshot)
                lacking.AddRange(Enumerable.Repeat(disk, wanted - kept.Length));
            replaced.AddRange(disk.Copies.Except(kept).Where(copy => MayDelete(copy, isReplaced && !isWriting)));
        }

        return (lacking, replaced);

        bool IsOwn(KeptCopy copy) => copy.Stored.Manifest?.Origin == cluster.Counters.Origin;

        bool MayDelete(KeptCopy copy, bool isReplaced)
        {
            if (copy.Stored.IsUnfinished)
                return copy.State == CopyState.Stopped;
            if (!isReplaced || IsOwn(copy) || !cluster.Holds.KeepsUnknownShards)
                return isReplaced;

            // A copy that has followed the log across a rollback mark is a mere duplicate of the running history.
            return copy.IsCurrent;
        }
    }

    private void StartSnapshot(List<CopyDisk> disks, ClusterView cluster)
    {
        if (!Snapshot.IsCompletedSuccessfully
            && parts.Time.GetElapsedTime(_sourceFailedAt ??= parts.Time.GetTimestamp()) < SourceRetryAfter)
            throw new ExpectedFault($"no snapshot of the metadata: {Snapshot.Exception?.InnerException?.Message ?? "timeout"}");
        _sourceFailedAt = null;
        ulong key = parts.Masters.All
            .FirstOrDefault(own => cluster.MasterKey.Span.SequenceEqual(own.Fingerprint(cluster.ClusterId)))
            ?.Id ?? throw new ExpectedFault("this node lacks the current master key");
        Snapshot = Task.Run(
            () => parts.Source.ReadSnapshotAsync(
                rows => new SnapshotCopier(parts, rows, stopping).RunAsync(disks, key), stopping),
            stopping);
    }
}
