using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Problems;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Runs the jobs that keep copies of the metadata on this node's data disks. Thread-safe.</summary>
internal sealed class MetadataCopyJobs : IMetadataCopies, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), CountPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(5);

    private readonly StateRepair _repair;
    private readonly CancellationToken _stopping;
    private readonly MetadataCopySource _source;
    private readonly NodePeers _peers;
    private readonly NodeDisks _disks;
    private readonly NodeScrubs _scrubs;
    private readonly ClusterViewHolder _cluster;
    private readonly MetadataCopyDistribution _distribution;
    private readonly MetadataCopyWorker _worker;
    private readonly MetadataCopyProgress _progress;
    private readonly SemaphoreSlim _lock = new(1);
    private readonly Dictionary<uint, (long BeganMs, Task Read)> _scrubbed = [];
    private readonly long _startedMs;
    private volatile bool _hasJoined;

    public MetadataCopyJobs(
        MetadataCopyServices services, MetadataCopySource source, NodePeers peers, NodeAddresses addresses, NodeDisks disks,
        NodeScrubs scrubs, ClusterViewHolder cluster, IOrderedKvFactory databases, CancellationToken stopping)
    {
        (_source, _peers, _disks, _scrubs, _cluster, _stopping) = (source, peers, disks, scrubs, cluster, stopping);
        _repair = new StateRepair(services, databases, source.Recent);
        _startedMs = services.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _distribution = new MetadataCopyDistribution(peers.Self, node => addresses.DbNodes.Contains(node), services.Time);
        _worker = new MetadataCopyWorker(services, _distribution, stopping);
        _progress = new MetadataCopyProgress(services.Time);
        peers.Serve(QuestionKinds.CopyCount, () => new CopyCount(_worker.Count) { Ends = { Ends() } }.ToByteArray());
    }

    /// <inheritdoc cref="MetadataCopyWorker.NeededKeys"/>
    public IReadOnlyList<ulong> NeededKeys => _worker.NeededKeys;

    public IEnumerable<Problem> Problems
        => _distribution.Warning is { } warning ? [ProblemKinds.MetadataCopiesMissing.Of(ProblemKinds.OfMetadata, warning)] : [];

    // Null while this node must not write copies.
    private ClusterView? Cluster
        => _hasJoined && _peers.FeatureLevel() >= Feature.MetadataOnDisks && _disks.Ids.Any() ? _cluster.Current : null;

    /// <summary>Call this once the node has joined and registered its disks.</summary>
    public Job[] Start()
    {
        _hasJoined = true;
        return
        [
            new("copying of the metadata to data disks", JobEffects.DeletesData | JobEffects.PausesItself, Pause, RunRoundAsync)
            {
                FirstPause = TimeSpan.Zero,
                Tolerates = error => error is StoreException or ExpectedFault,
            },
            new("count of metadata copies", JobEffects.None, CountPause, CountAsync),
        ];
    }

    /// <inheritdoc cref="MetadataCopyProgress.Measure"/>
    public ulong? CopiedIndex() => _disks.Ids.Any() ? _progress.Measure(_worker.Disks) : null;

    /// <summary>How many disks of all nodes have a sound metadata copy that reaches a log index.</summary>
    public async Task<int> CountDisksAtAsync(ulong index, CancellationToken cancel)
    {
        CopyCount?[] others = await Task.WhenAll(_peers.Others.Select(
            node => _peers.AskAsync(node, QuestionKinds.CopyCount, [], CopyCount.Parser, cancel))).ConfigureAwait(false);
        return others.SelectMany(count => count?.Ends ?? []).Concat(Ends()).Count(end => end >= index);
    }

    public void Applied(IReadOnlyList<Entry> entries) => _source.Add(entries);

    public IEnumerable<ISnapshotSource> Rebuild(LogPosition first, LogPosition last, Action? advanced = null)
        => _repair.StatesFrom(_disks.Directories, first.Index, advanced);

    public void Reach(ulong index, CancellationToken cancel)
    {
        _source.Recent.Require(index);
        if (_worker.LowestEnd < index)
            TryAsync(limit => _worker.FollowAsync(all: false, limit), cancel).GetAwaiter().GetResult();
    }

    /// <summary>Writes missing copies while the metadata group still responds, if that takes only a moment.</summary>
    public Task PrepareStopAsync() => Cluster is not { } cluster ? Task.CompletedTask : TryAsync(async limit =>
    {
        await _worker.RunRoundAsync(cluster, _disks.Registered(), limit).ConfigureAwait(false);
        await _worker.Snapshot.WaitAsync(limit).ConfigureAwait(false);
        await _worker.FollowAsync(all: true, limit).ConfigureAwait(false);
    }, CancellationToken.None);

    /// <summary>Writes the last entries, after the replica has stopped.</summary>
    public Task FinishAsync() => TryAsync(async limit =>
    {
        await _worker.FollowAsync(all: true, limit).ConfigureAwait(false);
        await _worker.Snapshot.WaitAsync(limit).ConfigureAwait(false);
    }, CancellationToken.None);

    public void Dispose() => _lock.Dispose();

    private IEnumerable<ulong> Ends() => _peers.FeatureLevel() < Feature.Reclaim ? [] : _worker.Disks.Where(disk => disk.IsUsable)
        .Select(disk => disk.Copies.Where(copy => copy.IsHealthy).Select(copy => copy.Stored.End.Index).DefaultIfEmpty().Max());

    private async Task RunRoundAsync(JobRound round)
    {
        if (Cluster is { } cluster)
        {
            await LockedAsync(cancel => _worker.RunRoundAsync(cluster, _disks.Registered(), cancel), round.Cancel)
                .ConfigureAwait(false);
            foreach (MetadataCopyDisk disk in _worker.Disks.Where(disk => disk.IsReady))
                ScrubIfDue(disk);
            uint[] current = [.. _worker.Disks.Where(disk => disk.Copies.Exists(copy => copy.IsCurrent))
                .Select(disk => disk.Disk.Id)];
            round.Progress = !_worker.Snapshot.IsCompleted ? new("writing a new copy")
                : current.Length > 0 ? new($"up to date on disk {string.Join(", ", current.Order())}")
                : null;
            round.SlowsWhenIdle = _worker.Snapshot.IsCompleted && current.Length > 0
                && _worker.Disks.All(disk => disk.IsReady && disk.Copies.TrueForAll(copy => copy.IsCurrent));
        }

        if (!_source.IsFollowed && _worker.Disks.All(disk => disk.IsReady))
            _source.Recent.Release(_worker.LowestEnd);
    }

    private Task CountAsync(JobRound round) => Cluster is not { } cluster ? Task.CompletedTask : Task.WhenAll(
        _distribution.OthersIn(cluster).Select(async node => _distribution.Record(
            node,
            await _peers.AskAsync(node, QuestionKinds.CopyCount, [], CopyCount.Parser, round.Cancel).ConfigureAwait(false))));

    // Each scrub of a disk, scheduled or requested, reads its copies too. The next round replaces a damaged one.
    private void ScrubIfDue(MetadataCopyDisk disk)
    {
        if (_scrubs.Report(disk.Disk.Id) is not { } scrub || (_scrubbed.TryGetValue(disk.Disk.Id, out var last)
            ? scrub.BeganMs == last.BeganMs || !last.Read.IsCompleted
            : !scrub.Running && scrub.BeganMs < _startedMs))
            return;
        _scrubbed[disk.Disk.Id] = (scrub.BeganMs, disk.Queue.Call(() => disk.Scrub(_stopping)));
    }

    // A copy that stays behind must neither hold up the journal nor prevent a stop.
    private async Task TryAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(StopMax);
        await LockedAsync(work, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task LockedAsync(Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        await _lock.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            await work(cancel).ConfigureAwait(false);
        }
        finally
        {
            _lock.Release();
        }
    }
}
