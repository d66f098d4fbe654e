using Predastore.Actors.Alerts;
using Predastore.Actors.Problems;
using static Predastore.Actors.Tests.Alerts.WatchBench;

namespace Predastore.Actors.Tests.Alerts;

/// <summary>Which messages a sequence of problems sends.</summary>
public sealed class AlertPlanSpecs
{
    private const int Day = 86_400;

    private readonly WatchBench _bench = new();

    [Fact]
    public void Problem_should_be_sent_once_then_daily_with_all_others_and_then_its_end()
    {
        _bench.See(3600, Offline);
        _bench.See(Day, Offline, Full);
        _bench.Restart();
        _bench.See(100, Full);

        Assert.Equal(
            ["70 Started host2", "3670 Started host3:/a", "86470 Reminder host2, Reminder host3:/a", "90040 Ended host2"],
            _bench.Messages);
        Assert.Equal(Start + 90_010_000, _bench.Log.Episodes.Single(one => !one.IsOpen).EndedMs);
    }

    [Fact]
    public void Further_losses_should_be_sent_with_growing_pauses_also_after_a_repair()
    {
        Problem lost = ProblemKinds.ObjectsLost.Of("objects", "Some are lost.");
        foreach ((int seconds, ulong count) in new[] { (100, 5ul), (10, 6ul), (10, 7ul), (580, 8ul), (100, 2ul), (100, 3ul) })
        {
            _bench.See(seconds, lost with { Extent = count });
            _bench.Restart();
        }

        Assert.Equal(
            ["70 Started objects", "110 Worsened objects", "170 Worsened objects", "810 Worsened objects"], _bench.Messages);
    }

    [Fact]
    public void Rolling_restart_should_send_nothing()
    {
        Problem voters = ProblemKinds.VotersMissing.Of("metadata", "One is missing.");
        for (int host = 1; host <= 16; host++)
        {
            _bench.See(60, Offline with { Subject = $"host{host}" }, voters with { Cause = Offline.Code });
            _bench.See(10, voters);
        }

        _bench.See(60);

        Assert.Empty(_bench.Messages);
        Assert.Equal(17, _bench.Log.Episodes.Count(one => !one.IsOpen));
    }

    [Fact]
    public void Problems_that_show_a_moment_apart_should_share_a_message()
    {
        _bench.See(20, Offline);
        _bench.See(200, Offline, Full);

        Assert.Equal(["70 Started host2, Started host3:/a"], _bench.Messages);
    }

    [Theory]
    [InlineData(10, 10, 2)]
    [InlineData(90, 60, 4)]
    [InlineData(300, 600, 4)]
    public void Flapping_should_be_damped(int present, int absent, int messages)
    {
        for (int round = 0; round < 30; round++)
        {
            _bench.See(present, Offline);
            _bench.See(absent);
        }

        _bench.See(1000);

        Assert.Equal(messages, _bench.Messages.Count);
        Assert.EndsWith("Ended host2", _bench.Messages[^1]);
    }

    [Fact]
    public void Problem_should_not_end_while_nobody_can_see_it()
    {
        _bench.See(70, Full);
        _bench.See(600, new Observation([], SilentNodes: [3], HasMetadata: true));
        _bench.See(600, new Observation([], SilentNodes: [], HasMetadata: false));
        _bench.See(40);

        Assert.Equal(["70 Started host3:/a", "1310 Ended host3:/a"], _bench.Messages);
    }

    [Fact]
    public void Acknowledgement_should_hold_until_it_expires_or_the_problem_gets_worse()
    {
        _bench.See(70, Full);
        _bench.Log = _bench.Log.Change(
            _ => true, one => one.Acknowledgement = new() { UntilMs = Start + (2000L * Day), Severity = Full.Severity });
        _bench.See(2 * Day, Full);
        _bench.Log = _bench.Log.Change(_ => true, one => one.Acknowledgement.UntilMs = long.MaxValue);
        _bench.See(10, Full with { Severity = Severity.Critical });
        _bench.See(10, Full);
        _bench.See(10, Full with { Severity = Severity.Critical });

        Assert.Equal(["70 Started host3:/a", "172800 Reminder host3:/a", "172880 Worsened host3:/a"], _bench.Messages);
    }

    [Fact]
    public void Target_that_was_unreachable_should_learn_what_it_missed_and_a_new_one_only_what_lasts()
    {
        _bench.IsReachable = false;
        _bench.See(100, Offline, Full);
        _bench.See(100, Full);
        _bench.IsReachable = true;
        _bench.See(10, Full);
        _bench.Target = new(_bench.Target) { CreatedMs = _bench.NowMs + 1 };
        _bench.See(100, Full);

        Assert.Equal(["210 Started host3:/a, Ended host2", "220 Started host3:/a"], _bench.Messages);
    }

    [Fact]
    public void Target_should_get_nothing_below_its_severity()
    {
        _bench.Target.Severity = Severity.Degraded;
        _bench.See(100, Offline, Full);
        _bench.See(100);

        Assert.Equal(["70 Started host2", "140 Ended host2"], _bench.Messages);
    }

    [Fact]
    public void Long_delay_should_end_although_the_leader_keeps_changing()
    {
        for (int round = 0; round < 15; round++)
        {
            _bench.Restart();
            _bench.See(300, ProblemKinds.HealBacklog.Of("objects", "Some wait."));
        }

        Assert.Equal(["3670 Started objects"], _bench.Messages);
    }

    [Fact]
    public void Both_sides_of_a_partition_should_end_with_one_episode_and_no_further_start()
    {
        var other = new WatchBench { NowMs = Start + 5000 };
        other.See(70, Offline);
        _bench.See(30, Offline);

        _bench.Log = ProblemLogs.Merge(_bench.Log, other.Log.Change(_ => true, one => one.Id = 99));
        _bench.See(100, Offline);
        _bench.See(100);

        Assert.Equal(["170 Ended host2"], _bench.Messages);
    }

    [Fact]
    public void Problem_should_go_on_under_a_new_host_name()
    {
        _bench.See(100, Offline, Full, Full with { Subject = "host3:/b" });
        ProblemLog before = _bench.Log;
        _bench.See(100, new Observation([Offline with { Subject = "x" }, Full with { Subject = "y:/a" }], [], true)
        { Names = new Dictionary<uint, string> { [2] = "x", [3] = "y" } });

        Assert.Equal(["70 Started host2, Started host3:/a, Started host3:/b", "140 Ended host3:/b"], _bench.Messages);
        Assert.Equal(["x", "y:/a", "host3:/b"], ProblemLogs.Merge(before, _bench.Log).Episodes.Select(one => one.Subject));
    }

    [Fact]
    public void Steady_problem_should_not_change_the_log()
    {
        _bench.See(70, Full);
        ProblemLog before = _bench.Log;

        _bench.See(3600, Full with { Message = "It is fuller." });

        Assert.Same(before, _bench.Log);
    }
}
