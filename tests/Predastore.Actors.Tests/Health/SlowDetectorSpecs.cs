using Predastore.Actors.Health;

namespace Predastore.Actors.Tests.Health;

public sealed class SlowDetectorSpecs
{
    private readonly SlowDetector _detector = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(15));
    private TimeSpan _now;

    [Theory]
    [InlineData(true, 300, 2)]
    [InlineData(true, 300, 2, 2, 300)]
    [InlineData(false, 90, 1, 1)]
    [InlineData(false, 400, 100, 60)]
    [InlineData(false, 300, 300, 2)]
    [InlineData(false, 300)]
    public void Target_should_be_slow_only_if_it_is_far_behind_most_others(bool slow, params int[] latenciesMs)
    {
        Run(3, latenciesMs);
        Assert.Empty(_detector.Slow);
        Run(2, latenciesMs);
        Assert.Equal(slow, _detector.Slow.Contains(0u));
    }

    [Fact]
    public void Occasional_long_stalls_should_mark_nothing()
    {
        for (int stall = 0; stall < 10; stall++)
        {
            Run(1, 4500, 2);
            Assert.Empty(_detector.Slow);
            Run(2, 2, 2);
        }
    }

    [Fact]
    public void Stall_of_all_targets_should_not_count_against_the_first_to_respond()
    {
        Run(1, 2, 2, 2);
        Run(1, 900, 901, 902);
        Assert.Empty(_detector.Undecided);
    }

    [Fact]
    public void Overloaded_observer_should_mark_nothing()
    {
        _detector.ObserverLag = TimeSpan.FromMilliseconds(50);
        Run(30, 300, 2, 2);
        Assert.Empty(_detector.Slow);
    }

    [Fact]
    public void Target_near_the_threshold_or_still_stalling_at_times_should_stay_slow()
    {
        Run(5, 110, 2);
        Run(60, 70, 2);
        for (int stall = 0; stall < 30; stall++)
        {
            Run(3, 2, 2);
            Run(1, 300, 2);
        }

        Assert.Equal([0u], _detector.Slow);
    }

    [Fact]
    public void Recovery_should_take_twice_as_long_after_each_relapse_up_to_a_limit()
    {
        foreach (int seconds in (int[])[15, 30, 60, 120, 240, 480, 480])
            Relapse(seconds);
        Run(1800, 2, 2);
        Relapse(15);

        void Relapse(int seconds)
        {
            Run(5, 300, 2);
            Run(seconds - 1, 2, 2);
            Assert.Equal([0u], _detector.Slow);
            Run(2, 2, 2);
            Assert.Empty(_detector.Slow);
        }
    }

    // Probes all targets together, twice a second. A target's ID is its index.
    private void Run(int seconds, params int[] latenciesMs)
    {
        uint[] ids = [.. latenciesMs.Index().OrderBy(target => target.Item).Select(target => (uint)target.Index)];
        TimeSpan period = TimeSpan.FromMilliseconds(500 * (1 + (latenciesMs.Max() / 500)));
        for (TimeSpan end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += period)
        {
            Assert.All(ids, id => Assert.True(_detector.TryBegin(id, _now)));
            foreach (uint id in ids)
                _detector.End(id, succeeded: true, _now + TimeSpan.FromMilliseconds(latenciesMs[id]));
        }
    }
}
