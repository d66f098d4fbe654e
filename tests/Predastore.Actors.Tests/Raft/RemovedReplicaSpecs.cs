using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>A removed replica gets no more entries, so nothing may wait for one.</summary>
public sealed class RemovedReplicaSpecs
{
    [Theory]
    [InlineData(false, 300)]
    [InlineData(true, 4_500)]
    public async Task Requests_of_a_removed_replica_should_fail_as_soon_as_it_can_know(bool losesNotice, int withinMs)
    {
        using var group = new LoopGroup(shell => shell with { Nodes = [1, 2, 3] });
        LoopGroup.Member leader = group.Leader!, removed = group.Members.First(member => member != leader);
        long removedAt = group.NowMs;
        group.Loses = message => losesNotice && message is GroupReply && group.NowMs < removedAt + 1_000;
        ReplicaId id = removed.Group.Status.Id;
        leader.Post(new RaftRequests.Change(new MembershipChange(MembershipStep.Remove, id, AcceptLess: true)));
        Task<ProposeResult> proposal = removed.Propose();
        group.RunUntil(100, () => leader.Machine.Lines.Contains("x"));
        var read = new RaftRequests.Read();
        removed.Post(read);

        group.RunUntil(withinMs, () => proposal.IsCompleted && read.Answer.Task.IsCompleted);

        Assert.Equal(ProposeOutcome.Unknown, (await proposal).Outcome);
        await Assert.ThrowsAsync<TimeoutException>(() => read.Answer.Task);
        Assert.True(removed.Group.Status is { Outside: true, Readable: false });
    }

    [Fact]
    public async Task Removed_replica_that_is_added_again_should_serve_proposals()
    {
        using var group = new LoopGroup();
        LoopGroup.Member leader = group.Leader!, removed = group.Members.First(member => member != leader);
        ReplicaId id = removed.Group.Status.Id;
        leader.Post(new RaftRequests.Change(new MembershipChange(MembershipStep.Remove, id, AcceptLess: true)));
        group.RunUntil(300, () => removed.Group.Status.Outside);

        leader.Post(new RaftRequests.Change(new MembershipChange(MembershipStep.AddLearner, id, AcceptLess: false)));
        group.RunUntil(1_000, () => !removed.Group.Status.Outside);
        leader.WriteMs = 300;
        Task<ProposeResult> proposal = removed.Propose();
        group.RunUntil(1_000, () => proposal.IsCompleted);

        Assert.Equal(ProposeOutcome.Applied, (await proposal).Outcome);
    }
}
