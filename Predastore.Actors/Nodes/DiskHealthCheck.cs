using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes.Wire;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Drives the <see cref="DiskHealth"/> of each open disk: gives it the time, runs its probes, and tells it about the corrupted
/// shards that any node has found. No round waits for a disk. Thread-safe.
/// </summary>
internal sealed class DiskHealthCheck
{
    private const int ReportBytesMax = 1 << 10;

    private readonly NodeDisks _disks;
    private readonly NodeScrubs _scrubs;
    private readonly NodePeers _peers;
    private readonly IDisk _files;
    private readonly ILogger _log;

    public DiskHealthCheck(NodeDisks disks, NodeScrubs scrubs, NodePeers peers, IDisk files, ILogger log)
    {
        (_disks, _scrubs, _peers, _files, _log) = (disks, scrubs, peers, files, log);
        peers.Serve(QuestionKinds.Corruption, CorruptedShard.Parser, ReportBytesMax, (_, shard) => Note(shard));
    }

    public Job Job => new("health of the disks", JobEffects.None, DiskHealth.TickInterval, _ =>
    {
        foreach ((uint id, OpenDisk disk) in _disks.Open())
            Check(id, disk);
        return Task.CompletedTask;
    });

    /// <summary>Counts a corrupted shard against its disk. Only the reader sees it, because only the reader decrypts.</summary>
    public async Task ReportAsync(DataRow row, int shard, CancellationToken cancel)
    {
        var report = new CorruptedShard { StorageId = row.Placement[shard], ObjectHash = row.ObjectHash };
        if (!_peers.Topology.TryNodeOf(report.StorageId, out uint node) || node == _peers.Self)
        {
            Note(report);
        }
        else if (_peers.FeatureLevel() >= Feature.CorruptionReports)
        {
            await _peers.AskAsync(node, QuestionKinds.Corruption, report.ToByteArray(), CorruptedShard.Parser, cancel)
                .ConfigureAwait(false);
        }
    }

    private CorruptedShard Note(CorruptedShard shard)
    {
        _disks.Open().GetValueOrDefault(shard.StorageId)?.Health.NoteCorruption(Convert.ToHexStringLower(shard.ObjectHash.Span));
        return shard;
    }

    private void Check(uint id, OpenDisk disk)
    {
        if (disk.Health.Tick() && disk.Probe.IsCompleted)
        {
            disk.Probe = Task.Factory.StartNew(
                () => disk.Health.NoteProbe(Probe(disk.Folder)), CancellationToken.None, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }

        DiskFailure? failure = disk.Health.Failure;
        if (failure is not null)
            _peers.Topology.SuspectStorage(id);
        if (failure == disk.LoggedFailure)
            return;
        disk.LoggedFailure = failure;
        if (failure is null)
        {
            _peers.Topology.AcquitStorage(id);
            Log.InService(_log, id, disk.Folder);
            return;
        }

        Log.OutOfService(_log, id, failure.Cause);

        // The disk stays out of service for as long as the scrub keeps finding more.
        if (failure.Kind == DiskFailureKind.Damage)
            _scrubs.Hurry(id);
    }

    private Exception? Probe(string directory)
    {
        try
        {
            DiskProbe.RequireWorking(_files, directory);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error;
        }
    }
}
