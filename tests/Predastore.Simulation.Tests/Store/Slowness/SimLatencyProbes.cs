using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Health;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;

namespace Predastore.Simulation.Tests.Store.Slowness;

/// <summary>Runs the production <see cref="LatencyMonitor"/> in a simulated process, as <see cref="NodeLatency"/> does.</summary>
internal sealed class SimLatencyProbes(SimWorld world, SimProcess process) : ILatencyProbes
{
    private readonly NodePeers _peers = new(process.Node, process.Peers, process.Topology, process.Client, process.Service);

    public static SlowSettings Settings { get; } = SlowSettings.From(NodeConfiguration.Load(TimingProfile.Production));

    /// <summary>Nothing is ever slow.</summary>
    public static SlowSettings LinksOnly
        => Settings with { NodeLatency = TimeSpan.FromHours(1), DiskLatency = TimeSpan.FromHours(1) };

    public void Start(SlowSettings settings)
    {
        var monitor = new LatencyMonitor(
            settings, process.Topology, process.Sessions, process.Cluster, this, process.Time, NullLogger.Instance)
        {
            Eviction = process.Replica is { } replica ? new LeaderEviction(replica.Door, NullLogger.Instance) : null,
        };
        _peers.Serve(QuestionKinds.Latency, LatencyReport.Parser, 1024, monitor.Respond);
        process.Service.CommitTimed = monitor.NoteSync;
        Round();

        void Round() => process.After((long)monitor.RunRound().TotalMilliseconds * 1000 / process.Host.ClockPerMille, Round);
    }

    public uint[] Disks() => [.. process.Host.StorageIds];

    public Task ProbeDiskAsync(uint storageId)
    {
        var synced = new TaskCompletionSource();
        process.After(world.DiskDelay(process.Host, storageId), synced.SetResult);
        return synced.Task;
    }

    public async Task<LatencyReport> ProbeNodeAsync(uint node, LatencyReport report, CancellationToken cancel)
        => LatencyReport.Parser.ParseFrom(await _peers.SendAsync(node, QuestionKinds.Latency, report.ToByteArray(), cancel));
}
