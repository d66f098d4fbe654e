using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>Playwright uses the web console of a real cluster in Chromium. <c>scripts/console.sh</c> runs these.</summary>
[Collection(Alone.Name)]
public sealed class ConsoleTourSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Tour_should_use_every_function() => RunAsync("tour.mjs", ClusterShape.Three);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Large_uploads_and_lists_should_stay_within_the_memory_of_a_tab() => RunAsync("large.mjs", ClusterShape.One);

    private Task RunAsync(string script, ClusterShape shape)
    {
        return Tour.RunAsync(script, shape, TimeSpan.FromMinutes(60), output);
    }
}
