using System.Net;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>One node lives two hours ahead of the others.</summary>
public sealed class ClockSpecs(ITestOutputHelper output)
{
    private const int Wrong = 3;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [SkippableFact]
    public async Task Clock_that_is_hours_wrong_should_be_named_in_every_log()
    {
        Dictionary<string, string> wrong = [];
        ClusterShape shape = ClusterShape.Three with { NodeEnvironment = (_, node) => node == Wrong ? wrong : [] };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            wrong["LD_PRELOAD"] = await WrongClock.CompileAsync(cluster.PathOf("wrongclock.so"));
            wrong["WRONG_CLOCK_SECONDS"] = "7200";
            // The wrong node is ready only until it has compared the clocks, so do not wait for that.
            await cluster.RestartAsync(Wrong);

            // Right to within a round trip.
            const string hours = "(01:59:5|02:00:0)[0-9]";
            foreach ((int node, string words) in new[]
            {
                (1, $"The clock of node 3 is {hours} ahead of the clock of this node"),
                (2, $"The clock of node 3 is {hours} ahead of the clock of this node"),
                (Wrong, $"The clock of this node is {hours} ahead of the clocks of the other nodes"),
            })
                await Wait.UntilAsync(() => Regex.IsMatch(cluster.LogOf(node), words), Within, $"node {node} says: {words}");
            Assert.DoesNotContain("The clock of node 2", cluster.LogOf(1));
            using HttpClient http = cluster.Http(Wrong);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/_/health/ready")).StatusCode);
        });
    }
}
