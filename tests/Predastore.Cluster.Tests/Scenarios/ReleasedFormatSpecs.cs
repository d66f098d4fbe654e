using Predastore.Actors.Metadata;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Upgrades;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scenarios;

/// <summary>A cluster of each released format opens whole. <see cref="GoldenClusterSpecs"/> goes on to use them.</summary>
public sealed class ReleasedFormatSpecs(ITestOutputHelper output)
{
    // From format 1 on. The test fails until a release is added.
    internal static readonly string[] Archives = ["efac825", "e0f80c2", "8fa66ff", "ccff4c1", "2b855c0", "cd35557"];

    public static TheoryData<uint> FirstAndLast => [1, FeatureLevels.Max - 1];

    public static TheoryData<uint> Between => [.. Enumerable.Range(2, (int)FeatureLevels.Max - 3).Select(level => (uint)level)];

    [Theory]
    [MemberData(nameof(FirstAndLast))]
    [Trait("Tier", "Gate")]
    public Task Cluster_of_the_first_or_last_release_should_open_with_every_object(uint format) => OpenAsync(format);

    [Theory]
    [MemberData(nameof(Between))]
    public Task Cluster_of_another_release_should_open_with_every_object(uint format) => OpenAsync(format);

    private async Task OpenAsync(uint format)
    {
        // The open upload in these folders gets older every day.
        ClusterShape shape = ClusterShape.ThreeOfFile with { Hocon = "predastore.maintenance.abort-uploads-after = 10000d" };
        using ServerHosts cluster = await ServerHosts.CreateAsync(shape, output);
        await cluster.RunAsync(async () =>
        {
            string archive = Path.Combine(AppContext.BaseDirectory, "golden", $"{Archives[format - 1]}.tar.br");
            IReadOnlyList<string> expected = GoldenCluster.Unpack(archive, cluster);

            // One process runs all three nodes, and so compiles the code once.
            ClusterFolder files = cluster.Files;
            string[] line =
            [
                "--config", files.ConfigFile, "--base-path", files.Path, "--encryption-key-file", files.KeyFile,
                "--tls-ca", files.CaFile, "--tls-cert", files["certs/node-{node}.pem"],
                "--tls-key", files["certs/node-{node}-key.pem"],
            ];
            cluster.StartLine(1, line, null, null, files.VariablesOf(1));
            await cluster.WaitReadyAsync();

            Assert.Equal(format, (await cluster.StatusAsync(1, status => status.FeatureLevel > 0)).FeatureLevel);
            Assert.Equal(expected, await ClusterPicture.TakeAsync(cluster.Client(1)));
        });
    }
}
