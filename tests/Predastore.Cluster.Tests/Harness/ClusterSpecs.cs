using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Tests that each begin with a cluster of their own, ready.</summary>
public abstract class ClusterSpecs(ITestOutputHelper output, ClusterShape? shape = null) : ClusterFixture(shape ?? ClusterShape.Three, output);
