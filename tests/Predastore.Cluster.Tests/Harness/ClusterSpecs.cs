using Xunit;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Tests that each begin with a cluster of their own, ready.</summary>
public abstract class ClusterSpecs(ITestOutputHelper output, ClusterShape? shape = null) : IAsyncLifetime
{
    private ServerHosts? _cluster;

    protected ServerHosts Cluster => _cluster!;

    protected ITestOutputHelper Output { get; } = output;

    public virtual async Task InitializeAsync() => _cluster = await ServerHosts.StartAsync(shape ?? ClusterShape.Three, Output);

    public Task DisposeAsync()
    {
        _cluster?.Dispose();
        return Task.CompletedTask;
    }
}
