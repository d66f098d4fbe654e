using Predastore.Actors.Raft;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>The disk of the state is slow, and the loop goes on.</summary>
public sealed class SlowStateSpecs : IDisposable
{
    private readonly LoopGroup _group = new(
        shell => shell with { Compaction = shell.Compaction with { Entries = 20, Tail = 5 } });

    public void Dispose() => _group.Dispose();

    [Fact]
    public void Flush_that_takes_five_seconds_should_hold_up_only_the_cut_of_the_journal()
    {
        LoopGroup.Member leader = _group.Leader!;
        (leader.AsideMs, ulong term, long start) = (5_000, leader.Group.Status.Term, _group.NowMs);
        _group.Every(10, () => leader.Propose());

        _group.RunUntil(5_000, () => _group.NowMs >= start + 4_900);
        Assert.Equal((0, 0ul), (leader.Machine.Flushes, leader.Journal.State.Log.BaseIndex));
        Assert.InRange(leader.Machine.Lines.Count, 480, 490);
        _group.RunUntil(1_000, () => leader.Log.BaseIndex > 0);
        Assert.Equal(term, _group.Leader!.Group.Status.Term);
    }

    [Fact]
    public void Flush_that_ends_during_a_write_should_not_drop_its_entries_from_the_journal()
    {
        LoopGroup.Member leader = _group.Leader!;
        (leader.AsideMs, leader.WriteMs) = (7, 10);
        _group.Every(3, () => leader.Propose());

        _group.RunUntil(5_000, () =>
        {
            Assert.True(leader.Journal.State.Log.LastIndex >= leader.Log.Persisted);
            return leader.Log.BaseIndex > 200;
        });
    }

    [Fact]
    public void Stalled_state_should_get_its_entries_when_it_recovers()
    {
        LoopGroup.Member leader = _group.Leader!;
        leader.Machine.IsStalled = true;
        (Task<ProposeResult> proposed, long start) = (leader.Propose(), _group.NowMs);

        _group.RunUntil(6_000, () => _group.NowMs >= start + 5_000);
        Assert.Empty(leader.Machine.Lines);
        leader.Machine.IsStalled = false;
        _group.RunUntil(200, () => proposed.IsCompleted);
        Assert.Single(leader.Machine.Lines);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 60_000)]
    public void Follower_that_falls_behind_should_leave_its_waiting_reads_to_the_others(bool isStalled, int journalWriteMs)
    {
        LoopGroup.Member leader = _group.Leader!, follower = _group.Members.First(one => one != leader);
        (follower.Machine.IsStalled, follower.WriteMs) = (isStalled, journalWriteMs);
        Task<ProposeResult> proposed = leader.Propose();
        _group.RunUntil(200, () => proposed.IsCompleted);
        var read = new RaftRequests.Read();
        follower.Post(read);

        _group.RunUntil(2_200, () => read.Answer.Task.IsCompleted);
        Assert.Equal((true, false), (read.Answer.Task.IsFaulted, follower.Group.Status.Readable));
    }

    [Fact]
    public void State_that_stalls_for_good_should_be_used_after_ten_seconds()
    {
        LoopGroup.Member leader = _group.Leader!;
        leader.Machine.IsStalled = true;
        Task<ProposeResult> proposed = leader.Propose();

        _group.RunUntil(10_200, () => proposed.IsCompleted);
        Assert.Single(leader.Machine.Lines);
    }
}
