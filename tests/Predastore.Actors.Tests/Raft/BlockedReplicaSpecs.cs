using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

/// <summary>One apply takes long, as a batch of large deletions does.</summary>
[Trait("Tier", "Full")]
public sealed class BlockedReplicaSpecs
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(2);

    [Fact]
    public Task Blocked_follower_should_leave_reads_to_others_until_it_continues() => WithBlockedFollowerAsync(async follower =>
    {
        // The second read begins after the first was refused, as one from another node can.
        for (int read = 0; read < 2; read++)
        {
            Task<ulong> waiting = follower.Group.ReadIndex(Long);
            await ShellBench.UntilAsync(() => waiting.IsCompleted);
            Assert.Equal((true, false), (waiting.IsFaulted, follower.Group.Status.Readable));
        }

        follower.Machine.AppliesFlow.Set();
        await ShellBench.UntilAsync(() => follower.Group.Status.Readable);
        Assert.Contains("slow", await ShellCluster.ReadAsync(follower));
    });

    [Fact]
    public Task Backup_should_wait_for_a_blocked_follower() => WithBlockedFollowerAsync(async follower =>
    {
        Task<bool> backup = NodeBackups.WaitUntilCurrentAsync(follower.Group, CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => follower.Group.ReadIndex(ShellBench.Patience));

        follower.Machine.AppliesFlow.Set();
        Assert.True(await backup);
        Assert.Contains("slow", follower.Machine.Lines);
    });

    [Fact]
    public Task Blocked_leader_should_leave_reads_to_the_others() => WithBlockedAsync(blockLeader: true, async (leader, _) =>
    {
        Task<ProposeResult> slow = leader.Group.Propose("slow"u8.ToArray(), Long);
        await ShellBench.UntilAsync(() => !leader.Group.Status.Readable);
        Task<ulong> waiting = leader.Group.ReadIndex(Long);
        await ShellBench.UntilAsync(() => waiting.IsFaulted);
        Assert.False(slow.IsCompleted);
    });

    private static Task WithBlockedFollowerAsync(Func<ShellNode, Task> check)
        => WithBlockedAsync(blockLeader: false, async (leader, follower) =>
        {
            await ShellCluster.ProposeAsync(leader, "slow");
            await check(follower);
        });

    private static async Task WithBlockedAsync(bool blockLeader, Func<ShellNode, ShellNode, Task> check)
    {
        await using var cluster = new ShellCluster(3);
        cluster.StartAll();
        ShellNode leader = await cluster.LeaderAsync(), follower = cluster.Running.First(node => node != leader);
        ShellNode blocked = blockLeader ? leader : follower;
        await ShellCluster.ReadAsync(blocked);
        blocked.Machine.AppliesFlow.Reset();
        try
        {
            await check(leader, follower);
        }
        finally
        {
            blocked.Machine.AppliesFlow.Set();
        }
    }
}
