using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes.Wire;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Drives the <see cref="DiskHealth"/> of each open disk: gives it the time, runs its probes, and tells it about the corrupted
/// shards that any node has found. It tells all nodes about a failure. No round waits for a disk. Thread-safe.
/// </summary>
internal sealed class DiskHealthCheck
{
    private const int ReportBytesMax = 1 << 10;

    // Shorter than the time for which a node avoids a suspect disk.
    private const int AnnounceTicks = 5;

    private readonly NodeDisks _disks;
    private readonly NodeScrubs _scrubs;
    private readonly NodePeers _peers;
    private readonly IDisk _files;
    private readonly MaintenanceParts _parts;
    private readonly ILogger _log;
    private long _ticks;

    public DiskHealthCheck(NodeDisks disks, NodeScrubs scrubs, NodePeers peers, MaintenanceParts parts, IDisk files, ILogger log)
    {
        (_disks, _scrubs, _peers, _parts, _files, _log) = (disks, scrubs, peers, parts, files, log);
        peers.Serve(QuestionKinds.DiskNews, DiskNews.Parser, ReportBytesMax, (_, news) => Take(news));
    }

    /// <summary>Null if the node has none. If it has trouble with a drive, the data disks on that drive are probed.</summary>
    public NodeReplica? Replica { get; init; }

    public Job Job => new("health of the disks", JobEffects.None, DiskHealth.TickInterval, _ =>
    {
        _ticks++;
        string? troubled = Replica?.TroubledDirectory;
        MountTable? mounts = troubled is null ? null : MountTable.Read();
        foreach ((uint id, OpenDisk disk) in _disks.Open())
            Check(id, disk, isSuspect: mounts is not null && mounts.MountIdOf(disk.Folder) == mounts.MountIdOf(troubled!));
        return Task.CompletedTask;
    });

    /// <summary>Counts a corrupted shard against its disk. Only the reader sees it, because only the reader decrypts.</summary>
    public Task ReportAsync(DataRow row, int shard, CancellationToken cancel)
        => _peers.Topology.TryNodeOf(row.Placement[shard], out uint node)
            ? TellAsync(node, new DiskNews { StorageId = row.Placement[shard], Corrupted = row.ObjectHash }, cancel)
            : Task.CompletedTask;

    private async Task TellAsync(uint node, DiskNews news, CancellationToken cancel)
    {
        if (node == _peers.Self)
            Take(news);
        else if (_peers.FeatureLevel() >= Feature.DiskNews)
            await _peers.AskAsync(node, QuestionKinds.DiskNews, news.ToByteArray(), DiskNews.Parser, cancel)
                .ConfigureAwait(false);
    }

    private DiskNews Take(DiskNews news)
    {
        uint id = news.StorageId;
        if (news.NewsCase == DiskNews.NewsOneofCase.Corrupted)
        {
            _disks.Open().GetValueOrDefault(id)?.Health.NoteCorruption(Convert.ToHexStringLower(news.Corrupted.Span));
        }
        else if (news.Failed)
        {
            _peers.Topology.SuspectStorage(id);
            _parts.Away.NoteFailed(id);
        }
        else
        {
            _peers.Topology.AcquitStorage(id);
        }

        return news;
    }

    private void Check(uint id, OpenDisk disk, bool isSuspect)
    {
        disk.Health.CanBeSpared = _parts.Cluster.Current is { Geometry.M: > 0 } cluster
            && cluster.Spread.AllowsUpload(cluster.Ring.Nodes.Keys.Where(other => other != id && _parts.TakesWrites(other)));
        if (disk.Health.Tick() || isSuspect)
            _ = disk.Queue.Share(disk.Health, () => Probe(disk));

        DiskFailure? failure = disk.Health.Failure;
        if (failure != disk.LoggedFailure || (failure is not null && _ticks % AnnounceTicks == 0))
        {
            foreach (uint node in _peers.All)
                _ = TellAsync(node, new DiskNews { StorageId = id, Failed = failure is not null }, CancellationToken.None);
        }

        if (failure == disk.LoggedFailure)
            return;
        disk.LoggedFailure = failure;
        if (failure is null)
        {
            Log.InService(_log, id, disk.Folder);
            return;
        }

        Log.OutOfService(_log, id, failure.Cause);

        // The disk stays out of service for as long as the scrub keeps finding more.
        if (failure.Kind == DiskFailureKind.Damage)
            _scrubs.Hurry(id);
    }

    private void Probe(OpenDisk disk)
    {
        try
        {
            DiskProbe.RequireWorking(_files, disk.Folder);

            // A drive that has returned as another device passes the probe, but the files that are open stay dead.
            if (MountTable.Read().FileSystemOf(disk.Folder) is { Length: > 0 } now && now != disk.FileSystem)
                disk.Store.NoteVanished($"{disk.Folder} is on another device now");
            else
                disk.Health.NoteProbe(null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            disk.Health.NoteProbe(error);
        }
    }
}
