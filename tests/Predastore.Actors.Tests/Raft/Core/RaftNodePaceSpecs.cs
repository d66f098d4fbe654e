using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Core;

/// <summary>How fast replicas are fed, and apply.</summary>
public sealed class RaftNodePaceSpecs
{
    [Fact]
    public void Applying_should_keep_up_with_writing()
    {
        var group = new Group(1, new RaftSettings { AppliedBytesMax = 10 });
        group.Elect(1);
        int applied = 0;
        const int Rounds = 20, Each = 3;
        for (int round = 0; round < Rounds; round++)
        {
            for (int i = 0; i < Each; i++)
                group[1].Propose(Group.Text("ten bytes."), out _);
            Ready ready = group[1].TakeReady();
            group[1].Persisted(ready);
            applied += ready.Committed.Count;
        }

        // What the last round wrote can be applied with the next one at the earliest.
        Assert.Equal((Rounds - 1) * Each, applied);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Follower_that_answers_after_the_quorum_should_apply_without_a_tick(int voters)
    {
        var group = new Group(voters);
        group.Elect(1);
        group[1].Propose(Group.Text("one"), out _);
        group.Deliver();
        Assert.All(Enumerable.Range(1, voters), node => Assert.Equal(["one"], group.Applied[(uint)node]));
    }

    [Fact]
    public void Reads_should_not_make_a_follower_look_stalled()
    {
        var group = new Group(2);
        group.Elect(1);
        group[1].Propose(Group.Text("on its way"), out _);
        Assert.Equal(1, CountAppends());

        int again = 0;
        for (ulong read = 0; read < 20; read++)
        {
            group[1].ReadIndex(read);
            group.Collect(group[1]);
            RaftMessage[] heartbeats = [.. group.Wire.Where(message => message.Type == MessageType.MessageHeartbeat)];
            again += CountAppends();
            foreach (RaftMessage heartbeat in heartbeats)
                group[2].Step(heartbeat);
            group.Collect(group[2]);
            RaftMessage[] replies = [.. group.Wire];
            group.Wire.Clear();
            foreach (RaftMessage reply in replies)
                group[1].Step(reply);
        }

        Assert.Equal(0, again + CountAppends());
        Assert.Equal(20, group.Reads[1].Count);

        int CountAppends()
        {
            group.Collect(group[1]);
            int count = group.Wire.Count(message => message.Type == MessageType.MessageAppend);
            group.Wire.Clear();
            return count;
        }
    }

    [Fact]
    public void Long_writes_should_cost_neither_the_leader_nor_reads()
    {
        var group = new Group(3);
        group.Elect(1);
        group[1].Propose(Group.Text("slow"), out _);
        Ready leading = group[1].TakeReady();
        Ready[] writing = [leading, .. leading.SendNow.OrderBy(append => append.To.Node).Select(Take)];
        ulong term = group[1].Term;

        var reads = new List<ReadState>();
        for (int tick = 0; tick < new RaftSettings().WriteTicksMax; tick++)
        {
            for (uint node = 1; node <= 3; node++)
                group[node].Tick();
            group[1].ReadIndex((ulong)tick);
            RaftMessage[] heartbeats = Signs(1);
            Assert.All(heartbeats, message => Assert.Equal(MessageType.MessageHeartbeat, message.Type));
            foreach (RaftMessage heartbeat in heartbeats)
                group[heartbeat.To.Node].Step(heartbeat);
            foreach (RaftMessage reply in (RaftMessage[])[.. Signs(2), .. Signs(3)])
                group[1].Step(reply);
            Signs(1);
        }

        Assert.Equal(new RaftSettings().WriteTicksMax, reads.Count);
        Assert.Equal((RaftRole.Leader, term), (group[1].Role, group[1].Term));

        // What is not acknowledged yet was not lost: nothing of it is sent again.
        for (uint node = 1; node <= 3; node++)
            group[node].Persisted(writing[node - 1]);
        group.Collect(group[1]);
        Assert.DoesNotContain(group.Wire, message => message.Type == MessageType.MessageAppend);

        Ready Take(RaftMessage append)
        {
            group[append.To.Node].Step(append);
            return group[append.To.Node].TakeReady();
        }

        RaftMessage[] Signs(uint node)
        {
            LifeSigns signs = group[node].TakeSigns();
            reads.AddRange(signs.Reads);
            return [.. signs.Messages];
        }
    }

    [Fact]
    public void Replica_whose_write_hangs_should_fall_silent()
    {
        var settings = new RaftSettings { WriteTicksMax = 5 };
        var group = new Group(3, settings);
        group.Elect(1);
        group[1].Propose(Group.Text("hangs"), out _);
        group[1].TakeReady();
        int ticks = 0;
        for (group[1].Tick(); group[1].HasSigns; group[1].Tick())
        {
            ticks++;
            group[1].TakeSigns();
        }

        Assert.Equal(settings.WriteTicksMax, ticks);
    }

    [Fact]
    public void Heartbeat_should_not_be_answered_in_a_term_that_is_not_durable()
    {
        var group = new Group(3);
        var heartbeat = new RaftMessage
        {
            Type = MessageType.MessageHeartbeat, Term = 7, ClusterId = Group.Cluster, From = Group.Id(2).ToWire(), To = Group.Id(1).ToWire(),
        };
        group[1].Step(heartbeat);
        Ready writing = group[1].TakeReady();
        group[1].Step(heartbeat);
        Assert.False(group[1].HasSigns);
        group[1].Persisted(writing);
        Assert.Equal(7ul, Assert.Single(group[1].TakeReady().SendAfterPersist).Term);
    }
}
