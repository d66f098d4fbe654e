using Xunit;

namespace Predastore.Simulation.Tests.Store.Drives;

/// <summary>Each lasting fault once, in a cluster that is otherwise calm, so that the fault is sure to be met.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class BadDriveSpecs
{
    public static TheoryData<string> Plans => [.. DrivePlan.All.Select(plan => $"{plan}")];

    [Theory]
    [MemberData(nameof(Plans))]
    public void Cluster_should_serve_through_a_lasting_fault_and_take_the_drive_back(string name) => SeedRunner.Run(() =>
    {
        DrivePlan plan = DrivePlan.All.Single(one => $"{one}" == name);
        ClusterSettings settings = ClusterSettings.Draw(6).With(plan) with
        {
            Nodes = 4,
            Replicas = 3,
            DisksPerNode = 1,
            DataShards = 2,
            ParityShards = 1,
            Troubles = [],
            LossPerMille = 0,
            DelayMs = 2,
            DiskMs = 2,
            CompactMs = 5_000,
            BytesMax = 20_000,
            SegmentBytes = 16 << 10,
            HasLargeObjects = false,
            Operations = 100,
        };

        using ClusterSimulation simulation = Seeds.Run(settings);

        Assert.True(simulation.Drive!.Hits > 0, "no call met the fault");
        Assert.Equal(plan is { OfMetadata: false, IsFull: false }, simulation.Drive.WasOutOfService);
        Assert.True(simulation.Done.Definite * 10 > simulation.Done.All * 8, $"{simulation.Done} operations were answered");
    });
}
