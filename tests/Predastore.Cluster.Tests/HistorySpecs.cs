using System.Text.Json;
using Amazon.S3;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Features.Figures;
using Predastore.Http.Admin.Figures;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>The history of figures, with a sample every second. The metadata is on the data disks.</summary>
public sealed class HistorySpecs(ITestOutputHelper output)
{
    private const string Bucket = "figures", Hocon = "predastore.history-interval = 1s\n";
    private const string Counts = "predastore.count-interval = 1s";

    [Fact]
    public Task Every_node_should_record_the_whole_cluster_and_keep_it_through_outages()
        => ServerHosts.RunAsync(ClusterShape.Three with { Hocon = Hocon }, output, async cluster =>
        {
            foreach (int node in cluster.Nodes)
                await UntilAsync(cluster, node, points => points is [.., { Partial: false }]);
            await cluster.Client().PutBucketAsync(Bucket);
            foreach (int node in cluster.Nodes)
                Assert.True(await cluster.Client(node).TryPutAsync(Bucket, $"{node}", new string('x', 1000)));
            await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => cluster.Client(2).GetObjectAsync(Bucket, "absent"));
            DateTimeOffset written = DateTimeOffset.UtcNow;
            foreach (int node in cluster.Nodes)
                await UntilAsync(cluster, node, points => points.Count(point => point.Time > written && point.Objects == 3) > 1);

            await cluster.StopAsync(3);
            RequestFigures counted = Stored(cluster, 3).Aggregate(FigureSums.Join).Requests;
            Assert.Equal((5UL, 1UL, 0UL), (counted.Requests, counted.Refused, counted.Failed));
            await UntilAsync(
                cluster, 1, points => points.Any(point => point is { NodesOffline: 1, DisksOffline: 1, Partial: true }));
            await cluster.StopAsync(2);
            await UntilAsync(cluster, 1, points => points is [.., { LackedQuorum: true, UsedBytes: null }]);
            Assert.Contains("no quorum", await cluster.AdminAsync(1, "history", "--since", "10m"));

            // Node 3 has lost its file, and did not see the outage.
            File.Delete(Path.Combine(FolderOf(cluster, 3), FigureFile.Name));
            await cluster.StopAsync(1);
            await cluster.StartAllAsync();
            await UntilAsync(cluster, 3, points => points.Any(point => point.LackedQuorum)
                && points.Any(point => point is { ReceivedBytesPerSecond: > 0, LatencyP99Ms: > 0 }));
            HistoryReport report = JsonSerializer.Deserialize(
                await cluster.AdminAsync(3, "history", "--json"), HistoryJson.Default.HistoryReport)!;
            Assert.Equal(
                (3600, 3000, ForecastStates.TooLittleData),
                (report.StepSeconds, report.Points[^1].StoredBytes, report.Forecast.State));
        });

    [Fact]
    public Task Idle_store_should_leave_the_file_alone_until_a_change_wakes_its_disk()
        => ServerHosts.RunAsync(ClusterShape.One with { Hocon = Hocon + Counts }, output, async server =>
        {
            await server.Client().PutBucketAsync(Bucket);

            // Only a change after the first sample saves it.
            await Poll.UntilAsync(
                async () => Stored(server, 1).Count > 0 || !await server.Client().TryPutAsync(Bucket, "first"),
                ServerHosts.Limit, "a saved sample", TimeSpan.FromMilliseconds(500));
            Assert.NotEmpty(Stored(server, 1));
            await UntilAsync(server, 1, points => points.Count >= Stored(server, 1).Count + 5);

            int idle = Stored(server, 1).Count;
            Assert.True(await server.Client().TryPutAsync(Bucket, "key"));
            await Poll.UntilAsync(() => Stored(server, 1).Count >= idle + 5, ServerHosts.Limit, () => "the saved idle samples");
        });

    private static string FolderOf(ServerHosts cluster, int node) => Path.GetDirectoryName(cluster.Files.DbFolder(node))!;

    private static List<FigureSample> Stored(ServerHosts cluster, int node)
        => [.. new FigureFile(new FileDisk(), FolderOf(cluster, node)).Load().Samples];

    private static Task UntilAsync(ServerHosts cluster, int node, Func<IReadOnlyList<HistoryPoint>, bool> condition)
    {
        HistoryReport? last = null;
        return Poll.UntilAsync(
            async () => condition((last = await new AdminClient(TimeProvider.System).RunAsync(
                cluster.TargetOf(node), HistoryActions.Show, new(DateTimeOffset.UtcNow.AddMinutes(-30), Points: 3600),
                AdminClient.ActionTimeout, default)).Points),
            ServerHosts.Limit, () => $"other points than {string.Join('\n', last?.Points.TakeLast(5) ?? [])}",
            TimeSpan.FromMilliseconds(500));
    }
}
