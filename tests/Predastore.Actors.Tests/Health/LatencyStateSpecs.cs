using Predastore.Actors.Health;

namespace Predastore.Actors.Tests.Health;

public sealed class LatencyStateSpecs
{
    private static readonly TimeSpan Warm = TimeSpan.FromSeconds(15), Late = TimeSpan.FromMilliseconds(100);
    private static readonly uint[] Nodes = [.. Enumerable.Range(1, 30).Select(node => (uint)node)], Disks = [1, 101];

    private readonly LatencyState _state = new(1, new SlowSettings(Late, Late, Warm, Warm));

    [Fact]
    public void Node_should_probe_nothing_while_it_warms_up_or_is_idle()
    {
        _state.NoteLateSync(TimeSpan.Zero);
        Assert.True(_state.Begin(Nodes, Disks, hasClients: true, TimeSpan.Zero) is { Nodes: [], Disks: [] });
        Assert.True(_state.Begin(Nodes, Disks, hasClients: false, Warm) is { Nodes: [], Disks: [] });

        _state.NoteLateSync(Warm);
        Assert.Equal(Disks, _state.Begin(Nodes, Disks, hasClients: false, Warm).Disks);
    }

    [Fact]
    public void Peers_should_be_probed_in_turn_and_never_twice_at_once()
    {
        _state.Begin(Nodes, Disks, hasClients: true, TimeSpan.Zero);

        ProbeRound[] rounds = [.. Enumerable.Range(0, 6).Select(_ => _state.Begin(Nodes, Disks, hasClients: true, Warm))];

        Assert.All(rounds, round => Assert.InRange(round.Nodes.Length, 0, 8));
        Assert.Equal(Nodes[1..], rounds.SelectMany(round => round.Nodes).Order());
    }

    [Fact]
    public void Slow_node_should_stay_marked_through_a_short_outage()
    {
        TimeSpan now = TimeSpan.Zero;
        while (now < 2 * Warm)
        {
            ProbeRound round = _state.Begin([1, 2, 3], Disks, hasClients: true, now);
            _state.Nodes.End(2, succeeded: true, now);
            _state.Nodes.End(3, succeeded: true, now + Late);
            now += round.Pause;
        }

        _state.Begin([1, 2], Disks, hasClients: true, now);

        Assert.Equal(3u, Assert.Single(_state.Verdict.Nodes));
    }

    [Fact]
    public void Node_should_consider_itself_slow_only_while_several_peers_report_it()
    {
        var report = new LatencyReport { SlowNodes = { 1 } };
        _state.Receive(2, report, TimeSpan.Zero);
        Assert.True(_state.Verdict.IsEmpty);
        _state.Receive(3, report, TimeSpan.Zero);
        Assert.Equal(1u, Assert.Single(_state.Verdict.Nodes));

        _state.Begin(Nodes, Disks, hasClients: false, SlowDetector.FreshFor);
        Assert.True(_state.Verdict.IsEmpty);
    }
}
