using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary>Restores, clones and renames at full size. They have time limits, so no other test runs beside them.</summary>
[Collection(Alone.Name)]
public sealed class RewindScaleSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public Task Hundred_thousand_objects_should_be_restored_and_cloned()
    {
        return new RewindRestoreSpecs(output).RunAsync(100_000);
    }

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Six_gibibytes_should_be_renamed()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            await new Events.ClusterAdmin(cluster).FinishUpgradeAsync();
            double medianMs = await RenameSizeSpecs.RunAsync(cluster, 6L << 30);
            output.WriteLine($"rename of 6 GiB: median {medianMs:F1} ms");
            SpeedGoal.Within(0.05, medianMs / 1000, "the median rename");
        });
    }
}
