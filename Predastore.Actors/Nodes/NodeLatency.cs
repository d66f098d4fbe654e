using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Health;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Connects the <see cref="LatencyMonitor"/> to the peers, disks and metadata replica of a node. Thread-safe.</summary>
internal sealed class NodeLatency(NodePeers peers, NodeDisks disks, IDisk files) : ILatencyProbes
{
    // The leading dot makes it a stray file, which is ignored if a crash leaves it behind.
    private const string ProbeFile = ".latency-probe";
    private const int ReportBytesMax = 64 << 10;

    private static readonly byte[] Block = new byte[4096];

    /// <summary>Creates the monitor, and returns the job that runs it.</summary>
    public Job Connect(SlowSettings settings, SessionHolder gateway, ShardService service, NodeReplica? replica, ILogger log)
    {
        var monitor = new LatencyMonitor(settings, peers.Topology, gateway, this, TimeProvider.System, log)
        {
            Eviction = replica is null ? null : new LeaderEviction(replica.Raft.Group, log),
        };
        peers.Serve(QuestionKinds.Latency, LatencyReport.Parser, ReportBytesMax, monitor.Respond);
        service.CommitTimed = monitor.NoteSync;
        if (replica?.Copies is { } copies)
        {
            // Inline objects touch no disk but those of the mirror.
            replica.Raft.Group.SyncTimed = monitor.NoteSync;
            copies.SlowDisks = () => [.. peers.Topology.Slow.Disks.Select(disks.FolderOf).OfType<string>()];
        }

        return new Job("detection of slow nodes and disks", JobEffects.None, LatencyState.IdlePause, round =>
        {
            if (peers.FeatureLevel() >= Feature.SlowDetection)
                round.Pause = monitor.RunRound();
            return Task.CompletedTask;
        });
    }

    public uint[] Disks() => [.. disks.Stores().Select(disk => disk.Id)];

    public Task ProbeDiskAsync(uint storageId) => DiskThread.Start(() =>
    {
        // Write nothing into the mount point of a disk that was just unmounted.
        if (disks.FolderOf(storageId) is not { } folder || !files.Exists(Path.Combine(folder, IdentityFile.Name)))
            throw new IOException($"disk {storageId} is offline");
        string path = Path.Combine(folder, ProbeFile);
        try
        {
            using IDiskFile file = files.Open(path, DiskOpenMode.CreateNew);
            file.Write(0, Block);
            file.Sync();
            return true;
        }
        finally
        {
            files.DeleteFile(path);
        }
    });

    public async Task<LatencyReport> ProbeNodeAsync(uint node, LatencyReport report, CancellationToken cancel)
        => LatencyReport.Parser.ParseFrom(
            await peers.SendAsync(node, QuestionKinds.Latency, report.ToByteArray(), cancel).ConfigureAwait(false));
}
