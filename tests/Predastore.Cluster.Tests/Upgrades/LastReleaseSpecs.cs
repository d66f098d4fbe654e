using System.Diagnostics;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Compression;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>The upgrade that every run has time for. <see cref="UpgradeSpecs"/> also kills nodes, and goes back.</summary>
public sealed class LastReleaseSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Loaded_cluster_of_the_last_release_should_move_to_this_program_without_loss()
    {
        string old = OlderPrograms.Require(OlderPrograms.Last);
        using var mixed = new MixedCluster();
        await UpgradeAsync(old, whileMixed: mixed.CheckAsync, afterwards: async cluster =>
        {
            Assert.True((await new ClusterAdmin(cluster).CompressionAsync()).OnByDefault);
            await mixed.FinishMigrationAsync(cluster);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Loaded_cluster_of_level_4_should_move_to_this_program_and_not_compress()
        => UpgradeAsync(OlderPrograms.Require(OlderPrograms.LevelFour), CheckCompressionIsOffAsync);

    private async Task UpgradeAsync(string old, Func<ServerHosts, Task> afterwards, Func<ChaosCluster, Task>? whileMixed = null)
    {
        var options = new ChaosOptions { Seed = 1, Writers = 2 };
        ClusterShape shape = ClusterShape.ThreeOfFile with { Program = old };
        using ChaosCluster chaos = await ChaosCluster.StartAsync(shape, options, output);
        await chaos.RunAsync(async cluster =>
        {
            long started = Stopwatch.GetTimestamp();
            await cluster.WaitLevelAsync();
            foreach (UpgradeStep step in cluster.Nodes.Select(node => new UpgradeStep(node, Stop.Orderly, IsNew: true)))
            {
                if (step.Node == MixedCluster.OldNode && whileMixed is not null)
                    await whileMixed(chaos);
                await UpgradeSpecs.LoadAsync(chaos, $"step {step}", () => UpgradeSpecs.StepAsync(cluster, step));
                chaos.Say($"{step} after {Stopwatch.GetElapsedTime(started).TotalSeconds:0} s");
            }

            await UpgradeSpecs.LoadAsync(chaos, "after the upgrade was finished", new ClusterAdmin(cluster).FinishUpgradeAsync);
            Assert.Equal(Actors.Metadata.FeatureLevels.Max, (await cluster.StatusAsync()).FeatureLevel);
            await cluster.StatusAsync(1, status => status.Rewind is { DefaultKeepSeconds: 24 * 3600 }, TimeSpan.FromMinutes(1));
            await afterwards(cluster);
            await Holds.DivergedReplicaSpecs.RequireAgreementAsync(cluster);
            chaos.Say($"upgrade: {chaos.Workload.Acked} acknowledged, {chaos.Workload.Unknown} unknown, 0 lost, 0 wrong");
        });
    }

    private static async Task CheckCompressionIsOffAsync(ServerHosts cluster)
    {
        var admin = new ClusterAdmin(cluster);
        await cluster.Client().PutBucketAsync("texts");
        await PutAsync(50_000);
        await admin.SetAsync(new CompressionChange("on", "texts"));
        await PutAsync(90_000);

        // Only the first object is left to convert.
        Assert.InRange((await admin.EstimateAsync("texts")).BytesBefore, 25_000, 75_000);
        Assert.False((await admin.CompressionAsync()).OnByDefault);

        Task PutAsync(int size) => cluster.Client().PutObjectAsync(
            new() { BucketName = "texts", Key = $"{size}", InputStream = new MemoryStream(Compressible.Text(size, 1)) });
    }
}
