using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>One cluster for several tests: each works in buckets of its own, one after the other, and leaves all nodes well.</summary>
public abstract class ClusterFixture(ClusterShape shape, ITestOutputHelper? output = null) : IAsyncLifetime
{
    private ServerHosts? _cluster;

    public ServerHosts Cluster => _cluster!;

    protected ITestOutputHelper Output => output!;

    public async Task InitializeAsync() => _cluster = await ServerHosts.StartAsync(shape, output);

    public Task DisposeAsync()
    {
        _cluster?.Dispose();
        return Task.CompletedTask;
    }
}

/// <summary>The cluster of all tests that harm no node.</summary>
public sealed class SharedCluster() : ClusterFixture(ClusterShape.Three with { Environment = LongLived })
{
    public const string Name = "shared cluster";

    // These nodes move much data, so it pays to compile their hot code again sooner than scripts/test.sh lets other nodes.
    private static Dictionary<string, string> LongLived => new() { ["DOTNET_TC_CallCountThreshold"] = "100" };
}

[CollectionDefinition(SharedCluster.Name)]
public sealed class SharedClusterUsers : ICollectionFixture<SharedCluster>;
