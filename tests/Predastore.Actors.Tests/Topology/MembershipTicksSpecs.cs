using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tests.Hosting;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Tests.Topology;

[Trait("Tier", "Full")]
public sealed class MembershipTicksSpecs
{
    private static readonly string[] All = [MembershipTicks.Gossip, MembershipTicks.Lead, MembershipTicks.Reap];

    [Fact]
    public async Task Ticks_of_Akka_should_be_left_out_only_while_membership_is_settled()
    {
        await using LoopbackCluster nodes = new(1);
        await nodes.StartAllAsync();
        ActorSystem system = nodes[1].Current!;
        var scheduler = (SleepingScheduler)system.Scheduler;
        Assert.NotNull(scheduler.Skips);
        ConcurrentDictionary<string, bool> types = [];
        scheduler.Skips = (type, _) => types[type] = false;
        await nodes.Eventually(() => All.All(types.ContainsKey), () => $"Akka's ticks are now {string.Join(' ', types.Keys)}");

        ClusterEvent.CurrentClusterState settled = Cluster.Get(system).State, state = settled;
        bool isAvailable = true;
        var ticks = new MembershipTicks(() => state, _ => isAvailable);
        Assert.Equal(All, DeliveredAt(0));
        Assert.Empty(DeliveredAt(6));
        Assert.False(ticks.Skips("a heartbeat", TimeSpan.FromSeconds(6)));
        Assert.Equal(All, DeliveredAt(10));
        isAvailable = false;
        Assert.Equal([MembershipTicks.Reap], DeliveredAt(11));

        state = settled.Copy(unreachable: [.. settled.Members]);
        Assert.Equal([All, All], [DeliveredAt(12), DeliveredAt(18)]);
        state = settled.Copy(seenBy: []);
        Assert.Equal([All, All], [DeliveredAt(19), DeliveredAt(25)]);
        state = settled.Copy(members: [settled.Members[0].Copy(MemberStatus.Leaving)]);
        Assert.Equal([All, All], [DeliveredAt(26), DeliveredAt(32)]);

        string[] DeliveredAt(int second) => [.. All.Where(type => !ticks.Skips(type, TimeSpan.FromSeconds(second)))];
    }
}
