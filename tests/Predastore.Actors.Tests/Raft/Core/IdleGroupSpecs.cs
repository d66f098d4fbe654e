using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Tests.Raft.Core;

/// <summary>Messages that a group leaves out.</summary>
public sealed class IdleGroupSpecs
{
    private static readonly RaftSettings Settings = new();

    [Theory]
    [InlineData(false, 20)]
    [InlineData(true, 100)]
    public void Only_an_idle_leader_should_send_fewer_heartbeats(bool busy, int heartbeats)
    {
        Group group = Idle(3);
        int sent = 0;
        for (int tick = 0; tick < 100; tick++)
        {
            if (busy)
                group[1].Wake();
            for (uint node = 1; node <= 3; node++)
                group[node].Tick();
            group.Collect(group[1]);
            sent += group.Wire.Count(message => message.To.Node == 2);
            group.Deliver();
        }

        Assert.Equal(heartbeats, sent);
        Assert.Equal((RaftRole.Leader, 2ul, Group.Id(1)), (group[1].Role, group[1].Term, group[3].Leader));
    }

    [Fact]
    public void Leader_should_not_pause_beside_a_follower_of_an_older_version()
    {
        Group group = Idle(3);
        RaftMessage paused = NextHeartbeat(group);
        group.Wire.Clear();
        group[2].Step(paused);
        group.Collect(group[2]);
        RaftMessage reply = Assert.Single(group.Wire);
        group.Wire.Clear();

        reply.KnowsPauses = false;
        group[1].Step(reply);

        Assert.Equal((4u, 0u), (paused.PauseTicks, NextHeartbeat(group).PauseTicks));
    }

    [Fact]
    public void Follower_should_wait_longer_for_an_idle_leader_until_it_needs_one()
    {
        Group left = Idle(3), woken = Idle(3);
        woken[2].Wake();

        int usual = TicksToCampaign(woken[2]);

        Assert.InRange(usual, Settings.ElectionTicks, 2 * Settings.ElectionTicks);
        Assert.Equal(usual + Settings.IdlePauseTicks, TicksToCampaign(left[2]));
    }

    [Fact]
    public void Announced_commit_should_be_applied_without_a_reply()
    {
        Group group = Idle(3);
        group[1].Propose(Group.Text("a"), out _);
        while (group.Wire.Find(message => message.Quiet) is null)
        {
            for (uint node = 1; node <= 3; node++)
                group.Collect(group[node]);
            group[group.Wire[0].To.Node].Step(group.Wire[0]);
            group.Wire.RemoveAt(0);
        }

        RaftMessage commit = group.Wire.Find(message => message.Quiet && message.To.Node == 2)!;
        group.Wire.Clear();
        group[2].Step(commit);
        group.Collect(group[2]);

        Assert.Equal(["a"], group.Applied[2]);
        Assert.Empty(group.Wire);
    }

    [Theory]
    [InlineData(3, 2, 2, true)]
    [InlineData(3, 2, 3, false)]
    [InlineData(3, 2, 0, false)]
    [InlineData(3, 9, 2, false)]
    [InlineData(3, 1, 2, false)]
    [InlineData(5, 2, 2, false)]
    public void Read_should_skip_the_round_only_if_asker_and_leader_are_a_quorum(int voters, uint asker, ulong term, bool quick)
    {
        Group group = Idle(voters);

        Assert.Equal(quick ? group[1].Commit : null, group[1].ReadIndexOfTwo(Group.Id(asker), term));
        Assert.Null(group[2].ReadIndexOfTwo(Group.Id(3), 2));
    }

    // Its last heartbeat has announced a pause.
    private static Group Idle(int voters)
    {
        var group = new Group(voters);
        group.Elect(1);
        for (int tick = 0; tick < 2; tick++)
        {
            group[1].Tick();
            group.Deliver();
        }

        return group;
    }

    private static RaftMessage NextHeartbeat(Group group)
    {
        for (int tick = 0; tick < Settings.ElectionTicks && group.Wire.Count == 0; tick++)
        {
            group[1].Tick();
            group.Collect(group[1]);
        }

        return group.Wire.Single(message => message.To.Node == 2);
    }

    private static int TicksToCampaign(RaftNode node)
    {
        int ticks = 0;
        for (; node.Role == RaftRole.Follower && ticks < 100; ticks++)
            node.Tick();
        return ticks;
    }
}
