using Predastore.Shards;
using Predastore.Shards.Protocol;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Rewind;
using Predastore.Simulation.Tests.Store;
using Predastore.Simulation.Tests.Store.Recovery;
using Xunit;

namespace Predastore.Simulation.Tests;

/// <summary>A seed gives the same run every time. Otherwise a failure could not be run again.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class RepeatSpecs
{
    [Fact]
    public void Cluster_seeds_should_run_the_same_way_twice() => AssertRepeats(4, seed =>
    {
        using ClusterSimulation simulation = Seeds.Run(ClusterSettings.Draw(seed));
        return simulation.Digest.Value;
    });

    [Fact]
    public void Recovery_seeds_should_run_the_same_way_twice()
        => AssertRepeats(3, seed => RecoverySimulation.Run(RecoveryPlan.Draw(seed)).Digest);

    [Fact]
    public void Seeds_of_two_clusters_should_run_the_same_way_twice()
        => AssertRepeats(3, seed => TwoClusters.Run(ReplicationSettings.Draw(seed)).Digest);

    [Fact]
    public void Rewind_seeds_should_run_the_same_way_twice() => AssertRepeats(3, seed => RewindSimulation.Run(seed).Digest);

    [Fact]
    public void Raft_seeds_should_run_the_same_way_twice() => AssertRepeats(20, seed =>
    {
        var simulation = new RaftSimulation(SimSettings.Draw(seed));
        simulation.Run();
        return simulation.Digest.Value;
    });

    // A bug can serve what a pooled buffer held before, so that must be the same in every run.
    [Fact]
    public void Run_should_meet_no_pooled_bytes_of_an_earlier_one() => SeedRunner.Run(() =>
    {
        byte[] used = TransferArrays.Pool.Rent(4096);
        used.AsSpan().Fill(1);
        TransferArrays.Pool.Return(used);
        using var simulation = new ClusterSimulation(ClusterSettings.Draw(1));
        Assert.DoesNotContain((byte)1, TransferArrays.Pool.Rent(4096));
    });

    // A read-ahead is cancelled while it pauses.
    [Fact]
    public void Cancelled_pause_should_continue_on_the_thread_of_the_run() => SeedRunner.Run(() =>
    {
        using var world = new ReplicationWorld(ReplicationSettings.Draw(1));
        using var cluster = new SimCluster(world, "east");
        using var cancel = new CancellationTokenSource();
        Task waiting = WaitAsync();
        Assert.False(waiting.IsCompleted);

        cancel.Cancel();
        Assert.Equal((true, null), (waiting.IsCanceled, world.Clock.LeftThreadAt));

        async Task WaitAsync() => await cluster.AnyNode.PauseAsync(TimeSpan.FromSeconds(1), cancel.Token);
    });

    // The second pass runs backwards and on another thread, so each seed follows other ones than the first time.
    private static void AssertRepeats(int count, Func<ulong, ulong> digestOf)
    {
        ulong[] seeds = [.. Enumerable.Range(Testing.Seeds.First, count).Select(seed => (ulong)seed)];
        Dictionary<ulong, ulong> digests = [];
        SeedRunner.Run(() => digests = seeds.ToDictionary(seed => seed, digestOf));
        Assert.Equal(count, digests.Values.Distinct().Count());
        SeedRunner.Run(() =>
        {
            foreach (ulong seed in Enumerable.Reverse(seeds))
                Assert.True(digests[seed] == digestOf(seed), $"seed {seed} ran twice and took two ways");
        });
    }
}
