using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Core;

public sealed class RaftNodeSpecs
{
    private readonly Group _group = new(3);

    [Fact]
    public void Election_should_go_by_pre_vote_vote_and_a_noop_of_the_new_term()
    {
        _group.Elect(2);
        Assert.Equal(RaftRole.Leader, _group[2].Role);
        Assert.Equal((2ul, 2ul), (_group[2].Term, _group[2].Commit));
        Assert.Equal(EntryKind.EntryNoop, _group[2].Log.At(2).Kind);
        Assert.All(new[] { _group[1], _group[3] }, node => Assert.Equal((RaftRole.Follower, Group.Id(2)), (node.Role, node.Leader)));
    }

    [Fact]
    public void Vote_should_leave_only_after_it_is_durable()
    {
        _group[1].Step(Vote(from: 2, to: 1, term: 2, last: 1));
        Ready ready = _group[1].TakeReady();
        Assert.Empty(ready.SendNow);
        Assert.Equal((2ul, 2u), (ready.Persist!.Term, ready.Persist.VotedFor.Node));
        Assert.False(Assert.Single(ready.SendAfterPersist).Reject);
    }

    [Fact]
    public void Committed_entries_should_be_handed_out_in_parts()
    {
        var group = new Group(1, new RaftSettings { AppliedBytesMax = 10 });
        group.Elect(1);
        string[] commands = ["six 01", "six 02", "of many more than ten", "two", "more", "six 03"];
        foreach (string command in commands)
            group[1].Propose(Group.Text(command), out _);

        List<string[]> parts = [];
        while (group[1].HasReady)
        {
            Ready ready = group[1].TakeReady();
            group[1].Persisted(ready);
            if (ready.Committed.Count > 0)
                parts.Add([.. ready.Committed.Select(entry => entry.Data.ToStringUtf8())]);
        }

        Assert.Equal([["six 01"], ["six 02"], ["of many more than ten"], ["two", "more"], ["six 03"]], parts);
    }

    [Fact]
    public void Snapshot_wanted_by_a_leader_of_the_past_should_not_be_sent_in_a_new_term()
    {
        _group.Elect(1);
        _group[1].Propose(Group.Text("x"), out ulong index);
        _group.Deliver(cutOff: 3);
        _group[1].Log.Compact(index);
        RaftMessage behind = Reply(from: 3, to: 1, term: 2, index: index);
        (behind.Reject, behind.HintIndex, behind.HintTerm) = (true, 1, 1);
        _group[1].Step(behind);
        Assert.True(_group[1].HasReady);
        _group[1].Step(new RaftMessage
        {
            Type = MessageType.MessageHeartbeat, Term = 3, ClusterId = Group.Cluster, From = Group.Id(2).ToWire(), To = Group.Id(1).ToWire(),
        });
        Assert.Empty(_group[1].TakeReady().SnapshotsWanted);
    }

    [Fact]
    public void Second_candidate_of_a_term_should_get_no_vote()
    {
        _group[1].Step(Vote(from: 2, to: 1, term: 2, last: 1));
        _group.Collect(_group[1]);
        _group.Wire.Clear();
        _group[1].Step(Vote(from: 3, to: 1, term: 2, last: 9));
        _group.Collect(_group[1]);
        Assert.True(Assert.Single(_group.Wire).Reject);
    }

    [Fact]
    public void Empty_replica_should_neither_vote_nor_campaign()
    {
        RaftNode empty = Group.Create(Group.Id(1), Membership.Empty);
        Group.Forget(empty, 100);
        Assert.False(empty.HasReady);
        empty.Step(Vote(from: 2, to: 1, term: 2, last: 9));
        Assert.True(Assert.Single(empty.TakeReady().SendAfterPersist).Reject);
    }

    [Theory]
    [InlineData("another cluster")]
    [InlineData("another incarnation")]
    public void Message_for_somebody_else_should_be_ignored_with_a_reason(string why)
    {
        RaftMessage message = Vote(from: 2, to: 1, term: 9, last: 9);
        if (why == "another cluster")
            message.ClusterId = ByteString.CopyFrom(new byte[15]);
        else
            message.To.Incarnation = 2;
        _group[1].Step(message);
        Assert.NotNull(_group[1].Ignored);
        Assert.False(_group[1].HasReady);
        Assert.Equal(1ul, _group[1].Term);
    }

    [Fact]
    public void Leader_should_not_count_itself_before_its_own_write()
    {
        _group.Elect(1);
        _group[1].Propose(Group.Text("x"), out ulong index);
        Ready ready = _group[1].TakeReady();
        Assert.Equal(2, ready.SendNow.Count(m => m.Type == MessageType.MessageAppend));

        // One follower has it: with the leader's own write, which is not done, that would be a quorum.
        _group[1].Step(Reply(from: 2, to: 1, term: 2, index: index));
        Assert.Equal(index - 1, _group[1].Commit);
        _group[1].Persisted(ready);
        Assert.Equal(index, _group[1].Commit);
    }

    [Fact]
    public void Entry_of_an_earlier_term_should_commit_only_under_one_of_the_leaders_own()
    {
        _group.Elect(1);
        _group[1].Propose(Group.Text("old"), out ulong index);
        _group.Deliver(2, 3);
        Assert.Equal(index - 1, _group[1].Commit);

        // A new term of the same leader, after a restart: its log has the old entry, its own noop is not on anybody else.
        _group[1].Step(new RaftMessage
        {
            Type = MessageType.MessageAppendReply, Reject = true, Term = 3, ClusterId = Group.Cluster,
            From = Group.Id(2).ToWire(), To = Group.Id(1).ToWire(),
        });
        _group.Collect(_group[1]);
        _group.Wire.Clear();
        _group.Force(1);
        _group[1].Tick();
        _group.Deliver();
        Assert.Equal(RaftRole.Leader, _group[1].Role);
        Assert.Equal(["old"], _group.Applied[2]);
        Assert.True(_group[1].Log.TermOf(_group[1].Commit) == _group[1].Term);
    }

    [Fact]
    public void Repeated_append_should_not_truncate_what_came_after_it()
    {
        _group.Elect(1);
        _group[1].Propose(Group.Text("a"), out ulong first);
        _group.Collect(_group[1]);
        RaftMessage late = _group.Wire.First(m => m.Type == MessageType.MessageAppend && m.To.Node == 2).Clone();
        _group.Deliver();
        _group[1].Propose(Group.Text("b"), out ulong second);
        _group.Collect(_group[1]);
        foreach (RaftMessage message in _group.Wire.Where(m => m.To.Node == 2).ToArray())
            _group[2].Step(message);
        _group[2].Step(late);
        Assert.Equal(second, _group[2].Log.LastIndex);
    }

    [Fact]
    public void Read_should_wait_for_a_quorum_asked_after_it()
    {
        _group.Elect(1);
        Assert.True(_group[1].ReadIndex(7));
        _group.Deliver(2, 3);
        Assert.Empty(_group.Reads[1]);
        _group[1].Tick();
        _group.Deliver();
        Assert.Equal([new ReadState(7, _group[1].Commit)], _group.Reads[1]);
    }

    [Fact]
    public void Reads_should_fail_when_leadership_is_lost()
    {
        _group.Elect(1);
        _group[1].ReadIndex(7);
        _group.Deliver(2, 3);
        Group.Forget(_group[1], 30);
        _group.Deliver(2, 3);
        Assert.NotEqual(RaftRole.Leader, _group[1].Role);
        Assert.Equal([new ReadState(7, 0)], _group.Reads[1]);
    }

    [Fact]
    public void Replica_that_was_cut_off_should_not_raise_the_term()
    {
        _group.Elect(1);
        for (int i = 0; i < 100; i++)
        {
            _group[3].Tick();
            _group[1].Tick();
            _group.Deliver(3);
        }

        _group[3].Tick();
        _group.Deliver();
        for (int i = 0; i <= new RaftSettings().IdlePauseTicks; i++)
            _group[1].Tick();
        _group.Deliver();
        Assert.Equal((RaftRole.Leader, 2ul), (_group[1].Role, _group[1].Term));
        Assert.Equal(Group.Id(1), _group[3].Leader);
    }

    [Fact]
    public void Membership_should_change_one_step_at_a_time_and_learners_first()
    {
        _group.Elect(1);
        Membership now = _group[1].Log.Membership;
        ReplicaId four = Group.Id(4);
        Assert.False(_group[1].ProposeMembership(new Membership(now.Voters.Append(four), [])), "a voter that never learned");
        Assert.False(_group[1].ProposeMembership(new Membership(now.Voters.Take(2), [four])), "two steps");

        _group.Add(Group.Create(four, Membership.Empty));
        Assert.True(_group[1].ProposeMembership(new Membership(now.Voters, [four])));
        Assert.False(_group[1].ProposeMembership(now), "the last one is not committed");
        _group.Deliver();
        Assert.True(_group[1].ProposeMembership(new Membership(now.Voters.Append(four), [])));
        _group.Deliver();
        Assert.All(Enumerable.Range(1, 4), n => Assert.Equal(4, _group[(uint)n].Log.Membership.Voters.Length));
    }

    [Fact]
    public void Leader_should_step_down_once_its_own_removal_is_committed()
    {
        _group.Elect(1);
        Assert.True(_group[1].ProposeMembership(new Membership([Group.Id(2), Group.Id(3)], [])));
        _group.Deliver();
        Assert.Equal(RaftRole.Follower, _group[1].Role);
        _group.Force(2);
        Assert.Equal(RaftRole.Leader, _group[2].Role);
    }

    [Fact]
    public void Snapshot_should_not_drop_entries_that_were_acknowledged()
    {
        _group.Elect(1);
        for (int i = 0; i < 5; i++)
            _group[1].Propose(Group.Text($"{i}"), out _);
        _group.Collect(_group[1]);

        // The follower has acknowledged all, and knows of no commit yet.
        foreach (RaftMessage message in _group.Wire.Where(m => m.To.Node == 2 && m.Type == MessageType.MessageAppend).ToArray())
            _group[2].Step(message);
        _group.Collect(_group[2]);
        ulong last = _group[2].Log.LastIndex;
        Assert.True(_group[2].Commit < 4);
        Assert.False(_group[2].InstallSnapshot(
            new SnapshotMeta { Index = 4, Term = 2, Configuration = _group[1].Log.Membership.ToWire() }, Group.Id(1)));
        Assert.Equal((last, 4ul), (_group[2].Log.LastIndex, _group[2].Commit));
    }

    [Fact]
    public void Lost_acknowledgement_should_not_stop_a_follower_whose_window_is_full()
    {
        var group = new Group(2, new RaftSettings { InflightMax = 1, MessageBytesMax = 1 });
        group.Elect(1);
        group[1].Propose(Group.Text("a"), out _);
        group.Collect(group[1]);
        foreach (RaftMessage message in group.Wire.ToArray())
            group[2].Step(message);
        group.Wire.Clear();
        group.Collect(group[2]);
        group.Wire.Clear();
        for (int i = 0; i < 10; i++)
        {
            group[1].Tick();
            group.Deliver();
        }

        Assert.Equal(["a"], group.Applied[1]);
    }

    [Fact]
    public void Proposals_should_be_refused_beyond_their_bounds()
    {
        var group = new Group(3, new RaftSettings { UncommittedMax = 3, UncommittedBytesMax = 10, EntryBytesMax = 20 });
        group.Elect(1);
        Assert.False(group[2].Propose(Group.Text("x"), out _), "not the leader");
        Assert.False(group[1].Propose(Group.Text(new string('x', 21)), out _), "too large");
        Assert.True(group[1].Propose(Group.Text(new string('x', 20)), out _));
        Assert.False(group[1].Propose(Group.Text("x"), out _), "too many bytes are not committed");
        group.Deliver();
        for (int i = 0; i < 3; i++)
            Assert.True(group[1].Propose(Group.Text("x"), out _));
        Assert.False(group[1].Propose(Group.Text("x"), out _), "too many entries are not committed");
    }

    private static RaftMessage Vote(uint from, uint to, ulong term, ulong last) => new()
    {
        Type = MessageType.MessageVote, Term = term, LogIndex = last, LogTerm = 1, ClusterId = Group.Cluster,
        From = Group.Id(from).ToWire(), To = Group.Id(to).ToWire(),
    };

    private static RaftMessage Reply(uint from, uint to, ulong term, ulong index) => new()
    {
        Type = MessageType.MessageAppendReply, Term = term, LogIndex = index, ClusterId = Group.Cluster,
        From = Group.Id(from).ToWire(), To = Group.Id(to).ToWire(),
    };
}
