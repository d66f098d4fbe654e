using Predastore.Cluster.Tests.Chaos;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Predastore.Cluster.Tests.Harness.LongestFirst", "Predastore.Cluster.Tests")]

// A cluster waits about half of its time, for elections and timeouts. So it takes four to keep two cores busy.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Begins with the collections that take longest, because they would run on alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        HostInterfaces.Name, ".LifecycleSpecs", SharedCluster.Name, ".GoldenClusterSpecs", ".LastReleaseSpecs", ".StatusSpecs",
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) => testCollections
        .OrderBy(collection => collection.DisplayName is Paired.First or Paired.Second)
        .ThenBy(collection => Longest.TakeWhile(name => !collection.DisplayName.EndsWith(name, StringComparison.Ordinal)).Count())
        .ThenBy(collection => collection.DisplayName, StringComparer.Ordinal);
}
