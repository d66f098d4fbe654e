using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Tests.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

/// <summary>Voters 1 and 2 commit an entry without voter 3. Then voter 2 restarts from a mirror that has none of that.</summary>
public sealed class StaleMirrorSpecs
{
    private static readonly Membership Members = new([Group.Id(1), Group.Id(2), Group.Id(3)], []);
    private static readonly RaftStatus Own = new() { Id = Group.Id(2), Members = Members, Term = 2, LastTerm = 2, LastIndex = 5 };

    private readonly Group _group = new(3);

    [Fact]
    public void Stale_voter_should_elect_nobody_who_lacks_a_committed_entry()
    {
        _group.Elect(1);
        _group[1].Propose(Group.Text("kept"), out _);
        _group.Deliver(3);
        Assert.Equal(["kept"], _group.Applied[1]);
        _group.Applied.Remove(2);
        _group.Add(Group.Create(Group.Id(2), Members));
        _group[2].Abstain();

        Assert.False(HasLeaderWithout(1));
        _group[2].Rejoin(new VoteFloor(_group[1].Term, _group[1].Log.LastTerm, _group[1].Log.LastIndex));
        Assert.False(HasLeaderWithout(1));
        Assert.True(_group[2].Abstains);

        Assert.True(HasLeaderWithout(3));
        Assert.False(_group[2].Abstains);
        Assert.True(HasLeaderWithout(1));
        Assert.All(_group.Applied.Values, applied => Assert.Equal(["kept"], applied));
    }

    [Fact]
    public void Stale_voter_should_not_commit_an_entry_that_its_lost_copy_has_replaced()
    {
        _group.Elect(2);
        RaftNode stale = _group[2];
        stale.Propose(Group.Text("replaced"), out ulong index);
        _group.Deliver(2);
        stale.Abstain();
        stale.Rejoin(new VoteFloor(9, 9, index));
        var header = new RaftMessage { ClusterId = Group.Cluster, From = Group.Id(1).ToWire(), To = stale.Id.ToWire(), Term = 9 };

        stale.Step(new RaftMessage(header) { Type = MessageType.MessageHeartbeat, Commit = index });
        Assert.Equal((index - 1, false), (stale.Commit, stale.HasForgotten));

        stale.Step(new RaftMessage(header) { Type = MessageType.MessageAppend, LogIndex = index, LogTerm = 9 });
        Assert.True(new MirrorSurvey(Own with { Leader = 1, HasForgotten = stale.HasForgotten }, [1, 3], []).IsStale);
    }

    [Fact]
    public void Abstention_should_end_only_when_the_vote_of_the_highest_term_is_durably_spent()
    {
        _group[2].Abstain();
        _group[2].Rejoin(new VoteFloor(Term: 7, 1, 1));
        Assert.True(_group[2].Abstains);
        _group.Deliver();
        Assert.Equal((false, 7ul, Group.Id(2)), (_group[2].Abstains, _group[2].Term, _group[2].VotedFor));
    }

    [Fact]
    public void Survey_should_wait_for_silent_and_starting_voters_but_not_for_a_failed_one()
    {
        NodeReport follower = Report(1, "follower", 3, 9), failed = Report(3, "refused", 4, 20);
        NodeReport unsure = Report(3, "recovering", 4, 8), leader = Report(3, "leader", 9, 9);
        (unsure.Replica.Abstains, unsure.Replica.Reason) = (true, MirrorSurvey.Waits);

        Assert.Null(Survey(follower).Floor);
        Assert.Null(Survey(leader).Floor);
        Assert.Null(Survey(follower, Report(3, "recovering", 0, 0)).Floor);
        Assert.Null(Survey(Report(1, "refused", 4, 20), failed).Floor);
        Assert.Equal(new VoteFloor(3, 3, 9), Survey(follower, failed).Floor);
        Assert.Equal(new VoteFloor(4, 4, 8), Survey(follower, unsure).Floor);

        // Node 9 has a replica, but is no member.
        Assert.NotNull(new MirrorSurvey(Own, [1, 3, 9], [follower, leader]).Floor);
        Assert.Null(new MirrorSurvey(Own, [1, 3, 9], [follower, unsure]).Floor);
    }

    [Fact]
    public void Survey_should_wait_for_a_voter_that_only_a_newer_log_names()
    {
        NodeReport newer = Report(1, "follower", 3, 9), released = new() { Node = 3 };
        newer.Replica.Members = new Membership([Group.Id(1), Group.Id(2), Group.Id(4)], []).ToWire();

        Assert.Null(Survey(newer, released).Floor);
        Assert.Equal(new VoteFloor(3, 3, 9), new MirrorSurvey(Own, [1, 4], [newer, Report(4, "follower", 3, 8)]).Floor);
    }

    [Fact]
    public void Survey_should_count_a_learner_that_has_missed_its_promotion()
        => Assert.Equal(new VoteFloor(2, 2, 4), Survey(Report(1, "halted", 0, 0), Report(3, "learner", 2, 4)).Floor);

    [Theory]
    [InlineData(2, 5, false)]
    [InlineData(2, 6, true)]
    [InlineData(3, 0, false)]
    [InlineData(3, 5, true)]
    public void Mirror_should_be_stale_if_the_leader_counts_on_entries_that_it_lacks(ulong term, ulong match, bool isStale)
    {
        NodeReport leader = Report(1, "leader", term, 9);
        leader.Replica.Matches.Add(new ReplicaMatch { Replica = Own.Id.ToWire(), Index = match });
        Assert.Equal(isStale, Survey(leader).IsStale);
    }

    [Fact]
    public void Abstaining_voter_should_not_campaign()
    {
        _group[2].Abstain();
        for (int tick = 0; tick < 200; tick++)
        {
            _group[2].Tick();
            Assert.Equal(RaftRole.Follower, _group[2].Role);
        }
    }

    private static MirrorSurvey Survey(params NodeReport[] reports) => new(Own, [1, 3], reports);

    private static NodeReport Report(uint node, string role, ulong term, ulong index) => new()
    {
        Node = node,
        Replica = new()
        {
            Role = role,
            Incarnation = Group.Id(node).Incarnation,
            Members = Members.ToWire(),
            Term = term,
            LastTerm = term,
            LastIndex = index,
        },
    };

    private bool HasLeaderWithout(uint cutOff)
    {
        uint[] nodes = [1, 2, 3];
        for (int tick = 0; tick < 600; tick++)
        {
            _group[nodes[tick % 3]].Tick();
            _group.Deliver(cutOff);
        }

        return nodes.Any(node => _group[node].Role == RaftRole.Leader);
    }
}
