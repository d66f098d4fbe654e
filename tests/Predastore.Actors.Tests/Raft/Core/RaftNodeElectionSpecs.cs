using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Core;

public sealed class RaftNodeElectionSpecs
{
    [Fact]
    public void Split_vote_should_cost_half_an_election_timeout()
    {
        var group = new Group(3);
        foreach (RaftNode node in new[] { group[1], group[2] })
        {
            while (node.Role == RaftRole.Follower)
                node.Tick();
        }

        group.Deliver(cutOff: 3);
        Assert.Equal((RaftRole.Candidate, RaftRole.Candidate), (group[1].Role, group[2].Role));
        Group.Forget(group[1], 5);
        Group.Forget(group[2], 5);
        group.Deliver(cutOff: 3);
        Assert.Equal(RaftRole.Leader, group[1].Role);
    }

    [Fact]
    public void Voter_should_campaign_while_its_removal_is_not_committed()
    {
        var group = new Group(2);
        group.Elect(1);
        Assert.True(group[1].ProposeMembership(new Membership([Group.Id(2)], [])));

        // Only the leader has the entry, so only it can win.
        group.Deliver(2);
        Group.Forget(group[1], 30);
        group.Deliver(2);
        Group.Forget(group[2], 30);
        for (int i = 0; i < 60 && group[2].Log.Membership.Voters.Length == 2; i++)
        {
            group[1].Tick();
            group.Deliver();
        }

        Assert.Equal([Group.Id(2)], group[2].Log.Membership.Voters.ToArray());
        group.Force(2);
        Assert.Equal(RaftRole.Leader, group[2].Role);
    }
}
