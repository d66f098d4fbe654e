using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Health;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Connects the <see cref="LatencyMonitor"/> to the peers, disks and metadata replica of a node. Thread-safe.</summary>
internal sealed class NodeLatency(NodePeers peers, NodeDisks disks, IDisk files, Action<uint> dropConnections) : ILatencyProbes
{
    private const int ReportBytesMax = 64 << 10;

    private static readonly ByteString Padding = ByteString.CopyFrom(new byte[DataLinks.ProbeBytes]);

    /// <summary>Creates the monitor, and returns the job that runs it.</summary>
    public Job Connect(SlowSettings settings, ObjectLayer objects, ShardService service, NodeReplica? replica, ILogger log)
    {
        var monitor = new LatencyMonitor(
            settings, peers.Topology, objects.Sessions, objects.Cluster, this, TimeProvider.System, log)
        {
            Eviction = replica is null ? null : new LeaderEviction(replica.Raft.Group, log),
        };
        peers.Serve(QuestionKinds.Latency, LatencyReport.Parser, ReportBytesMax,
            (node, report) => new LatencyReport(monitor.Respond(node, report)) { Padding = report.Padding });
        service.CommitTimed = monitor.NoteSync;
        if (replica?.Copies is { } copies)
        {
            // Inline objects touch no disk but those of the mirror.
            replica.Raft.Group.SyncTimed = took =>
            {
                if (copies.Wanted > 1)
                    monitor.NoteSync(took);
            };
            copies.ReportOf = peers.ReportOfAsync;
            copies.HasFailed = disks.HasFailed;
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

    public Task ProbeDiskAsync(uint storageId) => disks.FolderOf(storageId) is { } directory
        ? DiskQueue.Of(directory).Call(() => DiskProbe.Run(files, directory, readsBack: false))
        : Task.FromException(new IOException($"disk {storageId} is offline"));

    public async Task<LatencyReport> ProbeNodeAsync(uint node, LatencyReport report, CancellationToken cancel)
    {
        byte[] padded = new LatencyReport(report) { Padding = Padding }.ToByteArray();
        return LatencyReport.Parser.ParseFrom(
            await peers.SendAsync(node, QuestionKinds.Latency, padded, cancel).ConfigureAwait(false));
    }

    public void DropConnections(uint node) => dropConnections(node);
}
