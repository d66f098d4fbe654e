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
        using var folder = new TempFolder();
        string library = await WrongClock.CompileAsync(folder["wrongclock.so"]);
        ClusterShape shape = ClusterShape.Three with
        {
            NodeEnvironment = (_, node) => node == Wrong
                ? new Dictionary<string, string> { ["LD_PRELOAD"] = library, ["WRONG_CLOCK_SECONDS"] = "7200" }
                : new Dictionary<string, string>(),
        };
        await using S3Cluster cluster = await S3Cluster.CreateAsync(shape, output);

        await cluster.RunAsync(async () =>
        {
            // The wrong node is ready only until it has compared the clocks, so do not wait for that.
            foreach (int node in cluster.Nodes)
                cluster.StartNode(node);
            await cluster.WaitReadyAsync(1, 2);

            // Right to within a round trip.
            const string hours = "(01:59:5|02:00:0)[0-9]";
            foreach ((int node, string words) in new[]
            {
                (1, $"The clock of node 3 is {hours} ahead of the clock of this node"),
                (2, $"The clock of node 3 is {hours} ahead of the clock of this node"),
                (Wrong, $"The clock of this node is {hours} ahead of the clocks of the other nodes"),
            })
                await S3Cluster.WaitUntilAsync(() => Task.FromResult(Regex.IsMatch(cluster.Files.LogOf(node), words)), Within, $"node {node} says: {words}");
            Assert.DoesNotContain("The clock of node 2", cluster.Files.LogOf(1));
            using HttpClient http = cluster.Http(Wrong);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/_/health/ready")).StatusCode);
        });
    }
}
