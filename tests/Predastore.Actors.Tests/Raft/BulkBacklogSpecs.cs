using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Tests.Raft;

/// <summary>A replica has many short commands to apply, and each takes long.</summary>
public sealed class BulkBacklogSpecs : IDisposable
{
    private const int Backlog = 800;

    private readonly LoopGroup _group = new();

    public void Dispose() => _group.Dispose();

    [Fact]
    public void Follower_with_a_backlog_of_bulk_commands_should_apply_it_in_parts_and_leave_reads_to_the_others()
    {
        LoopGroup.Member leader = _group.Leader!;
        LoopGroup.Member follower = _group.Members.First(one => one != leader);
        follower.Machine.IsStalled = true;
        Task<ProposeResult>[] steps = [.. Enumerable.Range(0, 18).Select(_ => leader.Propose("bulk"))];
        _group.RunUntil(200, () => steps[^1].IsCompleted);
        (var read, long start) = (new RaftRequests.Read(), _group.NowMs);
        follower.Post(read);
        _group.RunUntil(300, () => _group.NowMs >= start + 200);
        Assert.False(read.Answer.Task.IsCompleted);

        follower.Machine.IsStalled = false;
        _group.RunUntil(200, () => follower.Machine.Lines.Count > 0);
        Assert.Equal(8, follower.Machine.Lines.Count);
        Assert.False(follower.Group.Status.Readable);
        Assert.True(read.Answer.Task.IsFaulted);
        _group.RunUntil(200, () => follower.Machine.Lines.Count == steps.Length && follower.Group.Status.Readable);
    }

    [Fact]
    public void Follower_with_a_backlog_should_decline_a_leadership_transfer()
    {
        LoopGroup.Member leader = _group.Leader!, late = _group.Members.First(one => one != leader);
        ulong term = leader.Group.Status.Term;
        LeaveBehind(late);

        leader.Post(new RaftRequests.Transfer(late.Group.Status.Id.Node));
        _group.RunUntil(20_000, () => late.Machine.Lines.Count == Backlog);

        Assert.Equal((leader, term), (_group.Leader, leader.Group.Status.Term));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Follower_without_a_backlog_should_win_the_election(int late)
    {
        LoopGroup.Member[] followers = [.. _group.Members.Where(one => one != _group.Leader)];
        LeaveBehind(followers[late]);

        Assert.Same(followers[1 - late], ElectOneOf(followers));
    }

    [Fact]
    public void Leader_that_is_elected_with_a_backlog_should_not_count_as_caught_up()
    {
        LoopGroup.Member[] followers = [.. _group.Members.Where(one => one != _group.Leader)];
        LeaveBehind(followers);
        LoopGroup.Member leader = ElectOneOf(followers);
        Assert.InRange(leader.Machine.Lines.Count, 1, Backlog - 1);

        _group.RunUntil(20_000, () => leader.Group.Status.IsCaughtUpLeader);

        Assert.Equal(Backlog, leader.Machine.Lines.Count);
    }

    private void LeaveBehind(params LoopGroup.Member[] followers)
    {
        LoopGroup.Member leader = _group.Leader!;
        Array.ForEach(followers, one => one.Machine.IsStalled = true);
        Task[] steps = [.. Enumerable.Range(0, Backlog).Select(_ => leader.Propose("bulk"))];
        _group.RunUntil(
            2000, () => steps[^1].IsCompleted && followers.All(one => one.Group.Status.Commit == leader.Log.LastIndex));
        Array.ForEach(followers, one => (one.Machine.IsStalled, one.ApplyMs) = (false, 80));
        _group.RunUntil(1000, () => followers.All(one => one.Machine.Lines.Count > 0));
    }

    private LoopGroup.Member ElectOneOf(LoopGroup.Member[] followers)
    {
        _group.Leader!.LinkMs = 60_000;
        _group.RunUntil(10_000, () => followers.Any(Leads));
        return followers.Single(Leads);

        static bool Leads(LoopGroup.Member member) => member.Group.Status.Role == RaftRole.Leader;
    }
}
