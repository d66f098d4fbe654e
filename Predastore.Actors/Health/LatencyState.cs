using Predastore.Actors.Topology;

namespace Predastore.Actors.Health;

/// <summary>The probes to start now, and the pause before the next round.</summary>
internal sealed record ProbeRound(uint[] Nodes, uint[] Disks, TimeSpan Pause);

/// <summary>
/// What one node knows about latencies, and what it probes next. A node judges its peers and its own disks. It learns from its
/// peers about their disks and about itself. An idle, healthy node probes nothing. The caller passes the time. Not thread-safe.
/// </summary>
internal sealed class LatencyState(uint self, SlowSettings settings)
{
    public static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(1);

    // Bounds the probes of a large cluster. A node that finds a late peer tells the others.
    private const int RoutinePeersMax = 8;

    // No round numbers, so that probes do not always hit the same phase of a periodic stall.
    private static readonly TimeSpan RoutinePause = TimeSpan.FromMilliseconds(690);
    private static readonly TimeSpan UndecidedPause = TimeSpan.FromMilliseconds(190);

    // Each disk probe costs a sync.
    private static readonly TimeSpan DiskInterval = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<uint, (LatencyReport Report, TimeSpan At)> _reports = [];
    private Dictionary<uint, TimeSpan> _onlineSince = [];
    private TimeSpan? _dueAt, _lateSyncAt, _disksProbedAt;
    private int _rotation = (int)(self % 1024);

    public SlowDetector Nodes { get; } = new(settings.NodeLatency, settings.RecoverAfter);

    public SlowDetector Disks { get; } = new(settings.DiskLatency, settings.RecoverAfter);

    public SlowSet Verdict => new(
        [.. IsReportedSlow ? Nodes.Slow.Append(self) : Nodes.Slow],
        [.. Disks.Slow.Union(Reports.SelectMany(report => report.SlowDisks))]);

    /// <summary>The peers that report this node as slow.</summary>
    public IEnumerable<uint> Reporters
        => _reports.Where(peer => peer.Value.Report.SlowNodes.Contains(self)).Select(peer => peer.Key);

    // A single report may be caused by the reporter, or by one network link.
    private bool IsReportedSlow => Reporters.Count() > Math.Max(1, _reports.Count / 2);

    private IEnumerable<LatencyReport> Reports => _reports.Values.Select(peer => peer.Report);

    /// <summary>True if a round without clients, and with the same nodes and disks, would change nothing.</summary>
    public bool IsQuiet(TimeSpan now) => _dueAt is null && _reports.Count == 0 && Nodes.ObserverLag.TotalMilliseconds < 1
        && !DoubtsDisks(now) && !Nodes.Slow.Any() && !Nodes.Undecided.Any();

    /// <summary>A late write only starts the probes, because writes differ too much in size to be compared.</summary>
    public void NoteLateSync(TimeSpan now) => _lateSyncAt = now;

    public void Receive(uint node, LatencyReport report, TimeSpan now) => _reports[node] = (report, now);

    public LatencyReport Report(TimeSpan now) => new()
    {
        WatchedNodes = { Nodes.Slow, Nodes.Undecided },
        SlowNodes = { Nodes.Slow },
        SlowDisks = { Disks.Slow },
        DiskLatenciesUs = { Disks.Latencies(now).Select(latency => (uint)latency.TotalMicroseconds) },
        WantsDiskLatencies = WantsDiskLatencies(now),
    };

    /// <summary>Begins a round. The caller reports the end of each probe to <see cref="Nodes"/> or <see cref="Disks"/>.</summary>
    /// <param name="online">The nodes that are online, including this one.</param>
    /// <param name="disks">The open disks of this node.</param>
    /// <param name="hasClients">True if this node has served a request since the last round.</param>
    /// <param name="now">A monotonic time.</param>
    public ProbeRound Begin(IEnumerable<uint> online, uint[] disks, bool hasClients, TimeSpan now)
    {
        _onlineSince = online.ToDictionary(node => node, node => _onlineSince.GetValueOrDefault(node, now));
        uint[] warm = [.. _onlineSince.Where(node => now - node.Value >= settings.WarmUp).Select(node => node.Key).Order()];

        // A slow node may drop out of the cluster now and then. That must not clear its mark.
        uint[] peers = [.. warm.Where(node => node != self).Union(Nodes.Slow)];
        Refresh(peers, disks, now);

        uint[] dueNodes = ChooseNodes(peers, hasClients, now);
        uint[] dueDisks = warm.Contains(self) && disks.Length + peers.Length > 1 ? ChooseDisks(disks, now) : [];
        TimeSpan pause = dueNodes.Length > 0 || DoubtsDisks(now) ? RoutinePause : IdlePause;
        if (Nodes.Undecided.Any() || Disks.Undecided.Any())
            pause = UndecidedPause;

        // The job runner moves the end of an idle pause to its next tick, which is no lag.
        _dueAt = pause == IdlePause ? null : now + pause;
        return new([.. dueNodes.Where(id => Nodes.TryBegin(id, now))], [.. dueDisks.Where(id => Disks.TryBegin(id, now))], pause);
    }

    private void Refresh(uint[] peers, uint[] disks, TimeSpan now)
    {
        foreach (uint node in _reports.Keys.Where(node => now - _reports[node].At >= SlowDetector.FreshFor).ToArray())
            _reports.Remove(node);
        Nodes.Retain(peers);
        Disks.Retain(disks);
        Disks.References = [.. Reports.SelectMany(report => report.DiskLatenciesUs).Select(us => TimeSpan.FromMicroseconds(us))];
        TimeSpan lag = _dueAt is { } due && now > due ? now - due : TimeSpan.Zero;
        Nodes.ObserverLag = Disks.ObserverLag = SlowDetector.Smooth(Nodes.ObserverLag, lag);
    }

    private uint[] ChooseNodes(uint[] peers, bool hasClients, TimeSpan now)
    {
        uint[] watched =
        [
            .. Nodes.Slow, .. Nodes.Undecided, .. Reports.SelectMany(report => report.WatchedNodes),
            .. _reports.Where(peer => peer.Value.Report is { SlowDisks.Count: > 0 } or { WantsDiskLatencies: true })
                .Select(peer => peer.Key),
        ];
        if (peers.Length == 0 || !(hasClients || watched.Length > 0 || WantsDiskLatencies(now)))
            return [];
        _rotation = (_rotation + RoutinePeersMax) % peers.Length;
        return [.. peers.Concat(peers).Skip(_rotation).Take(RoutinePeersMax).Union(watched.Intersect(peers))];
    }

    private uint[] ChooseDisks(uint[] disks, TimeSpan now)
    {
        if (now - _disksProbedAt < DiskInterval || !(DoubtsDisks(now) || Reports.Any(report => report.WantsDiskLatencies)))
            return [.. Disks.Undecided];
        _disksProbedAt = now;
        return disks;
    }

    private bool DoubtsDisks(TimeSpan now)
        => now - _lateSyncAt < SlowDetector.FreshFor || Disks.Slow.Any() || Disks.Undecided.Any();

    private bool WantsDiskLatencies(TimeSpan now)
        => Disks.Slow.Any() || (DoubtsDisks(now) && Disks.Latencies(now).Any(latency => latency >= settings.DiskLatency));
}
