using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Health;

/// <summary>
/// Runs the probes that <see cref="LatencyState"/> chooses, and publishes the result as <see cref="ITopology.Slow"/>. No round
/// waits for a probe, so a hung node or disk does not delay the others. The probes of nodes also test the
/// <see cref="ITopology.Links"/>. Nodes and the simulation run this class. Thread-safe.
/// </summary>
internal sealed partial class LatencyMonitor(
    SlowSettings settings, ITopology topology, SessionHolder gateway, ClusterViewHolder cluster, ILatencyProbes probes,
    TimeProvider time, ILogger log)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5), LinkPause = TimeSpan.FromMilliseconds(490);

    private readonly Lock _lock = new();
    private readonly LatencyState _state = new(topology.View.Self, settings);
    private readonly LinkWatch _links = new(topology, cluster, probes, log);
    private TimeSpan _clientsWaited;
    private TopologyView? _view;
    private uint[] _disks = [];

    /// <summary>Null on a node without a metadata replica.</summary>
    public LeaderEviction? Eviction { get; init; }

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Takes the duration of a durable write on this node.</summary>
    public void NoteSync(TimeSpan took)
    {
        if (took < settings.DiskLatency)
            return;
        lock (_lock)
            _state.NoteLateSync(Now);
    }

    /// <summary>Responds to the probe of a peer.</summary>
    public LatencyReport Respond(uint node, LatencyReport report)
    {
        lock (_lock)
        {
            _state.Receive(node, report, Now);
            return _state.Report(Now);
        }
    }

    /// <summary>Runs one round, and returns the pause before the next. One caller at a time.</summary>
    public TimeSpan RunRound()
    {
        TopologyView view = topology.View;
        uint[] disks = probes.Disks(), reporters;
        TimeSpan waited = gateway.Current?.Waited ?? TimeSpan.Zero;
        ProbeRound round;
        LatencyReport report;
        SlowSet slow;
        (uint[] doubted, bool isWatching) = _links.Review(
            Eviction?.Replica, better => _ = Eviction?.TransferAsync(better, "this node reaches too few other nodes", Now));
        lock (_lock)
        {
            if (waited == _clientsWaited && ReferenceEquals(view, _view) && disks.SequenceEqual(_disks) && _state.IsQuiet(Now)
                && !isWatching)
                return LatencyState.IdlePause;
            round = _state.Begin(view.Nodes.Keys.Where(view.IsAlive), disks, hasClients: waited != _clientsWaited, Now);
            (report, slow, reporters) = (_state.Report(Now), _state.Verdict, [.. _state.Reporters]);
        }

        (_clientsWaited, _view, _disks) = (waited, view, disks);
        foreach (uint node in round.Nodes)
            _ = MeasureAsync(_state.Nodes, node, ExchangeAsync(node, report));
        foreach (uint node in doubted.Except(round.Nodes))
            _ = ProbeLinkAsync(node, report);
        foreach (uint disk in round.Disks)
            _ = MeasureAsync(_state.Disks, disk, probes.ProbeDiskAsync(disk));

        LogChanges("Node", topology.Slow.Nodes, slow.Nodes);
        LogChanges("Disk", topology.Slow.Disks, slow.Disks);
        topology.Slow = slow;
        if (slow.Nodes.Contains(view.Self))
        {
            _ = Eviction?.TransferAsync(
                [.. reporters.Except(slow.Nodes).Where(topology.IsUsable)], "the other nodes report this node as slow", Now);
        }

        return isWatching && round.Pause > LinkPause ? LinkPause : round.Pause;
    }

    private async Task ProbeLinkAsync(uint node, LatencyReport report)
        => await ExchangeAsync(node, report).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ExchangeAsync(uint node, LatencyReport report)
    {
        using var limit = new CancellationTokenSource(ProbeTimeout, time);
        bool? works = false;
        long started = time.GetTimestamp();
        topology.Links.BeginProbe(node);
        try
        {
            LatencyReport response = await probes.ProbeNodeAsync(node, report, limit.Token).ConfigureAwait(false);
            works = true;
            lock (_lock)
                _state.Receive(node, response, Now);
        }
        catch (Exception error) when (error is ShardException or TransportException { Busy: true })
        {
            works = null;
            throw;
        }
        finally
        {
            topology.Links.EndProbe(node, works, time.GetElapsedTime(started));
        }
    }

    private async Task MeasureAsync(SlowDetector detector, uint id, Task probe)
    {
        await probe.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            detector.End(id, probe.IsCompletedSuccessfully, Now);
    }

    private void LogChanges(string kind, IReadOnlyList<uint> before, IReadOnlyList<uint> after)
    {
        foreach (uint id in after.Except(before))
            LogSlow(log, kind, id);
        foreach (uint id in before.Except(after))
            LogRecovered(log, kind, id);
    }

    [LoggerMessage(LogLevel.Warning, "{Kind} {Id} is much slower than the others. Requests avoid it where redundancy allows")]
    private static partial void LogSlow(ILogger log, string kind, uint id);

    [LoggerMessage(LogLevel.Information, "{Kind} {Id} is no longer marked as slow")]
    private static partial void LogRecovered(ILogger log, string kind, uint id);
}
