using Google.Protobuf;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

/// <summary>An idle group sleeps through most of its ticks.</summary>
public sealed class TickTimerSpecs : IDisposable
{
    private readonly LoopGroup _group = new();

    public TickTimerSpecs() => _group.RunFor(2_050);

    public void Dispose() => _group.Dispose();

    [Fact]
    public void Idle_replicas_should_wake_twice_a_second_and_followers_should_ping_less()
    {
        List<IMessage> sent = [];
        _group.Loses = message =>
        {
            sent.Add(message);
            return false;
        };
        int before = _group.Members.Sum(one => one.WakeUps);

        _group.RunFor(30_000);

        Assert.Equal(3 * 60, _group.Members.Sum(one => one.WakeUps) - before);
        Assert.Equal(2 * 60, sent.Count(message => message is RaftMessage { Type: MessageType.MessageHeartbeat }));
        Assert.InRange(sent.Count(message => message is ReachPing), 96, 108);
    }

    [Fact]
    public void Lost_connection_should_bring_back_every_tick()
    {
        LoopGroup.Member follower = _group.Members.First(one => one != _group.Leader);
        _group.Loses = _ => true;
        int before = follower.WakeUps;
        _group.RunUntil(500, () => follower.WakeUps > before);

        follower.Group.LoseConnection();
        _group.RunFor(450);

        Assert.Equal(before + 5, follower.WakeUps);
    }

    [Fact]
    public void Silent_leader_should_be_replaced_within_the_pause_and_the_election_timeout()
    {
        LoopGroup.Member leader = _group.Leader!;
        (leader.LinkMs, long start) = (60_000, _group.NowMs);

        _group.RunUntil(10_000, () => _group.Members.Any(one => one != leader && one.Group.Status.IsCaughtUpLeader));

        Assert.InRange(_group.NowMs - start, 900, 2_400);
    }
}
