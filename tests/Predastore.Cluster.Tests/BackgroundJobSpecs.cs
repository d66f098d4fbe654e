using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

public sealed class BackgroundJobSpecs(ITestOutputHelper output)
{
    private const string Job = "boot count of the metadata replica";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Failing_job_should_show_in_log_status_and_metrics_and_go_on_once_it_can()
    {
        ClusterShape shape = ClusterShape.One with { Hocon = "predastore.count-interval = 300ms", HasMetrics = true };
        using ServerHosts cluster = await ServerHosts.StartAsync(shape, output);
        await cluster.RunAsync(async () =>
        {
            cluster.Logs.Expect($"'{Job}' failed");

            // The node writes its new identity file under this name first, and a folder is in the way.
            string obstacle = ClusterFolder.Identity(cluster.Files.DbFolder(1)) + ".new";
            await Wait.UntilAsync(() => TryCreate(obstacle), Limit, "a moment between two counts");

            await Wait.UntilAsync(WarnsAsync, Limit, "a warning of the job");
            Assert.True(cluster.HasLogged(1, $"The background job '{Job}' failed"));
            Assert.Matches($"predastore_job_failing{{.*{Job}.*}} 1", await cluster.MetricsAsync());

            Directory.Delete(obstacle);
            await Wait.UntilAsync(async () => !await WarnsAsync(), Limit, "the end of the warning");
            Assert.Matches($"predastore_job_faults_total{{.*{Job}.*}} [1-9]", await cluster.MetricsAsync());
            IReadOnlyList<JobStatus> jobs = (await cluster.StatusAsync()).Nodes[0].Jobs ?? [];
            Assert.Contains(".new", jobs.Single(job => job.Name == Job).LastFault, StringComparison.Ordinal);
            Assert.Contains(jobs, job => job is { Name: "sender of events", Place: "leader" });
            Assert.Contains(jobs, job => job.Name == "upkeep of partitions");
            Assert.Contains(jobs, job => job.Name == "search for silent write sessions");
            Assert.Contains(jobs, job => job.Name == "watch of the load of other nodes");
        });

        async Task<bool> WarnsAsync()
            => (await cluster.StatusAsync())
                .Warnings.Any(warning => warning.StartsWith("Node 1: the "
                    + $"background job '{Job}' is failing", StringComparison.Ordinal));
    }

    private static bool TryCreate(string folder) => Record.Exception(() => Directory.CreateDirectory(folder)) is null;
}
