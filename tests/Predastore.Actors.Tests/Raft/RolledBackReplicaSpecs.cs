using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Xunit;
using Member = Predastore.Actors.Tests.Raft.LoopGroup.Member;

namespace Predastore.Actors.Tests.Raft;

/// <summary>A replica that starts from an older copy must find out, and must not help to replace an acknowledged entry.</summary>
public sealed class RolledBackReplicaSpecs
{
    private const string Acknowledged = "acknowledged";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Founder_that_hears_a_leader_before_it_elects_itself_should_not_follow(bool hasRunAlone)
    {
        using LoopGroup group = Grow(out JournalEvent[] snapshot);
        Member founder = group.Members[0];
        founder.IsDown = true;
        group.RunUntil(5_000, () => group.Leader is not null);
        if (hasRunAlone)
        {
            group.Loses = message => RaftWire.SenderOf(message)?.Node == 1 || message is RaftMessage { To.Node: 1 };
            founder = founder.Restart(snapshot, boots: 2);
            group.RunUntil(5_000, () => founder.Group.Status.IsCaughtUpLeader);
            (snapshot, group.Loses) = ([.. founder.Events], _ => false);
        }

        founder = founder.Restart(snapshot, boots: 3);
        ulong end = founder.Log.LastIndex;
        group.RunUntil(900, () => IsExposed(founder));

        Assert.Equal(end, founder.Log.LastIndex);
        Assert.True(founder.Group.Status.IsSoleVoter);
    }

    [Fact]
    public void Founder_should_not_elect_a_replica_that_lacks_an_acknowledged_entry()
    {
        using LoopGroup group = Grow(out JournalEvent[] snapshot);
        (Member founder, Member holder, Member lagging) = (group.Members[0], group.Members[1], group.Members[2]);
        AcknowledgeWithout(group, lagging);
        (founder.IsDown, holder.IsDown) = (true, true);
        group.RunUntil(5_000, () => lagging.Group.Status.Role == RaftRole.PreCandidate);

        // A founder votes only until its own timeout, so it starts at all phases of the other's.
        for (ulong boots = 2; boots < 10; boots++)
        {
            founder = founder.Restart(snapshot, boots);
            group.RunFor(900);
        }

        founder.IsDown = true;
        RequireAcknowledged(group, holder, lagging);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replica_whose_boot_count_is_not_behind_should_be_exposed_by_its_log(bool wasLeader)
    {
        using var group = new LoopGroup();
        Member leader = group.Leader!;
        Member[] followers = [.. group.Members.Where(member => member != leader)];
        (Member victim, Member holder, Member lagging) = wasLeader
            ? (leader, followers[0], followers[1])
            : (followers[0], leader, followers[1]);
        JournalEvent[] snapshot = [.. victim.Events];
        AcknowledgeWithout(group, lagging);
        holder.IsDown = true;

        victim = victim.Restart(snapshot, boots: 50);
        group.RunFor(10_000);

        Assert.True(IsExposed(victim));
        RequireAcknowledged(group, holder, lagging);
    }

    [Fact]
    public void Follower_should_prefer_the_recorded_boot_count_to_one_that_it_heard_long_ago()
    {
        using var group = new LoopGroup { SharesLogMarks = false };
        Member holder = group.Leader!;
        (Member victim, Member lagging) = (group.Members.First(one => one != holder), group.Members.Last(one => one != holder));
        lagging.Post(new RaftMessage { From = victim.Group.Status.Id.ToWire(), Boots = 1, Process = victim.Start.Process });
        JournalEvent[] snapshot = [.. victim.Events];
        lagging.Machine.Starts[victim.Group.Status.Id] = victim.Start = victim.Start with { Boots = 200 };
        AcknowledgeWithout(group, lagging);
        holder.IsDown = true;

        victim = victim.Restart(snapshot, boots: 100);
        group.RunFor(10_000);

        Assert.True(IsExposed(victim));
        RequireAcknowledged(group, holder, lagging);
    }

    [Fact]
    public void Replica_that_is_ignored_should_learn_why_although_it_hears_a_leader()
    {
        using var group = new LoopGroup { SharesLogMarks = false };
        Member follower = group.Members.First(member => member != group.Leader);

        follower = follower.Restart(follower.Events, follower.Start.Boots);

        group.RunUntil(1_000, () => IsExposed(follower));
        Assert.Contains("has seen 1", follower.Group.Fault!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Restarts_under_load_should_raise_no_alarm()
    {
        using var group = new LoopGroup();
        group.Every(7, () => group.Leader?.Propose());

        for (int restart = 0; restart < 12; restart++)
        {
            Member member = group.Members[restart % 3];
            member = member.Restart(member.Events, member.Start.Boots + 1);
            int applied = group.Members.Max(one => one.Machine.Lines.Count);
            group.RunUntil(10_000, () => member.Group.Status.Applied > (ulong)applied + 20);
            Assert.All(group.Members, one => Assert.Null(one.Group.Fault));
        }
    }

    [Fact]
    public void Replicas_below_the_feature_level_should_send_no_log_marks()
    {
        using var group = new LoopGroup { SharesLogMarks = false };
        group.Members[0].Restart(group.Members[0].Events, boots: 2);
        List<IMessage> sent = [];
        group.Loses = message =>
        {
            sent.Add(message);
            return false;
        };

        group.RunFor(5_000);

        Assert.Equal([(0ul, 0ul)], sent.OfType<RaftMessage>().Select(one => (one.Opened, one.Held)).Distinct());
        Assert.Equal([(0ul, 0ul)], sent.OfType<ReachPing>().Select(one => (one.Boots, one.Held)).Distinct());
    }

    private static bool IsExposed(Member member) => member.Group.Fault?.Kind == ReplicaFaultKind.RolledBack;

    // Without log marks, as in a cluster whose upgrade is not finished.
    private static LoopGroup Grow(out JournalEvent[] snapshot)
    {
        var group = new LoopGroup(founders: 1) { SharesLogMarks = false };
        snapshot = [.. group.Members[0].Events];
        foreach (Member joining in group.Members[1..])
        {
            foreach (MembershipStep step in (MembershipStep[])[MembershipStep.AddLearner, MembershipStep.Promote])
            {
                group.Members[0].Post(new RaftRequests.Change(new MembershipChange(step, joining.Group.Status.Id, false)));
                group.RunFor(500);
            }
        }

        Assert.All(group.Members, member => Assert.Equal(3, member.Log.Membership.Voters.Length));
        return group;
    }

    // The lagging replica still gets heartbeats and pings.
    private static void AcknowledgeWithout(LoopGroup group, Member lagging)
    {
        group.Loses = message => message is RaftMessage { Type: MessageType.MessageAppend } append
            && append.To.Node == lagging.Group.Status.Id.Node;
        Task<ProposeResult> write = group.Leader!.Propose(Acknowledged);
        group.RunFor(3_500);
        Assert.True(write.IsCompletedSuccessfully && write.Result.Outcome == ProposeOutcome.Applied);
        Assert.DoesNotContain(Acknowledged, lagging.Machine.Lines);
        group.Loses = _ => false;
    }

    private static void RequireAcknowledged(LoopGroup group, Member holder, Member lagging)
    {
        Assert.True(lagging.Log.LastTerm <= holder.Log.LastTerm, "the lagging replica was elected");
        holder.IsDown = false;
        group.RunUntil(10_000, () => lagging.Machine.Lines.Contains(Acknowledged));
    }
}
