using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

public sealed class ReplicaLagSpecs
{
    private readonly ReplicaLag _lag = new();

    [Fact]
    public void Follower_should_be_behind_once_it_has_made_no_progress_for_the_limit()
    {
        Assert.False(At(second: 0, applied: 100, committed: 100));
        Assert.False(At(60, applied: 100, committed: 101));
        Assert.False(At(69, applied: 100, committed: 101));
        Assert.True(At(70, applied: 100, committed: 101));
        Assert.False(At(71, applied: 101, committed: 101));
    }

    [Fact]
    public void Follower_under_load_should_count_only_while_it_keeps_the_pace()
    {
        At(0, applied: 0, committed: 10);
        Assert.All(Enumerable.Range(1, 30), second => Assert.False(At(second, (second * 5000) - 4990, second * 5000)));

        // It moves, but each round takes longer than the limit.
        At(31, applied: 150_000, committed: 200_000);
        Assert.True(At(45, applied: 190_000, committed: 300_000));
        Assert.True(At(46, applied: 200_000, committed: 310_000));
        Assert.False(At(50, applied: 310_000, committed: 320_000));
    }

    [Fact]
    public void Follower_that_returns_should_not_count_before_it_has_caught_up()
    {
        At(0, applied: 100, committed: 100);
        _lag.Observe(100, 100, hasLeader: false, TimeSpan.FromSeconds(1));

        // An append names the leader before a heartbeat tells its commit index.
        Assert.False(At(500, applied: 100, committed: 100));
        Assert.True(At(500, applied: 100, committed: 9000));
        Assert.False(At(502, applied: 9000, committed: 9100));
    }

    private bool At(int second, int applied, int committed)
    {
        _lag.Observe((ulong)applied, (ulong)committed, hasLeader: true, TimeSpan.FromSeconds(second));
        return _lag.IsBehind;
    }
}
