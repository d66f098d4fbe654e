using System.Diagnostics;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.RewindInterop;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scale;

/// <summary>What rewind costs on three real nodes. Each figure is the median of five rounds in alternating order.</summary>
[Collection(Alone.Name)]
public sealed class RewindCostSpecs(ITestOutputHelper output)
{
    private const string Bucket = "cost";
    private const int Rounds = 5, Turns = 20, Requests = 4000, Keys = 20_000;

    private static readonly byte[] Body = new byte[4096];
    private readonly List<string> _missed = [];

    [SkippableFact]
    [Trait("Tier", "Script")]
    public Task Requests_should_take_little_more_cpu_time_than_without_rewind() => WithTwoClustersAsync("2s", async (on, off) =>
    {
        (string Name, double Limit, int Count, Func<AmazonS3Client, string, Task> Send)[] loads =
        [
            ("new PUT", 1.05, Requests, (s3, key) => PutAsync(s3, key, Body)),
            ("overwrite", 1.2, Requests, (s3, key) => PutAsync(s3, key, Body)),
            ("GET", 1.05, Requests, async (s3, key) => (await s3.GetObjectAsync(Bucket, key)).Dispose()),
            ("list", 1.05, Requests / 40, (s3, _) => s3.ListObjectsV2Async(new() { BucketName = Bucket })),
            ("delete", 1.2, Requests, (s3, key) => s3.DeleteObjectAsync(Bucket, key)),
        ];

        // A request costs less at the leader, which is a different node in each cluster. So all nodes get the same share.
        AmazonS3Client[][] clients = [[.. on.Nodes.Select(on.KeepAliveClient)], [.. off.Nodes.Select(off.KeepAliveClient)]];
        foreach ((string name, double limit, int count, Func<AmazonS3Client, string, Task> send) in loads)
        {
            List<double> ratios = [];
            for (int round = 0; round < Rounds; round++)
            {
                (double withRewind, double without) = (ClusterCpu.Seconds(on), ClusterCpu.Seconds(off));

                // The speed of a shared machine changes within seconds, so the clusters take short turns.
                for (int turn = 0; turn < 2 * Turns; turn++)
                {
                    AmazonS3Client[] nodes = clients[(round + turn) % 2];
                    await RepeatAsync(count / Turns, at => send(nodes[(at + turn) % nodes.Length], $"{round}/{turn / 2}/{at}"));
                }

                // The expiry counts. Both clusters are asked, so that both pay for the requests.
                await Wait.UntilAsync(
                    async () => await HistoryRowsAsync(on) + await HistoryRowsAsync(off) == 0, Administrator.Limit, "the expiry");
                ratios.Add((ClusterCpu.Seconds(on) - withRewind) / (ClusterCpu.Seconds(off) - without));
            }

            Report($"CPU time of a {name}", ratios, limit);
        }
    });

    [SkippableFact]
    [Trait("Tier", "Script")]
    public Task Long_history_should_cost_little_to_read_and_to_keep() => WithTwoClustersAsync("24h", async (on, off) =>
    {
        AmazonS3Client s3 = on.KeepAliveClient();
        using HttpClient http = on.Http();
        await RepeatAsync(Keys, number => PutAsync(s3, $"k{number}", [1]));
        DateTimeOffset first = await MixedObjects.NextSecondAsync();
        await RepeatAsync(Keys, number => PutAsync(s3, $"k{number}", [2]));
        await CompareAsync("a listing", first, 3, 20, name => http.GetStringAsync(Url(name, null)));

        await RepeatAsync(50_000, _ => PutAsync(s3, "hot", [1]));
        DateTimeOffset second = await MixedObjects.NextSecondAsync();
        await RepeatAsync(50_000, _ => PutAsync(s3, "hot", [2]));
        await CompareAsync("a key with 100,000 overwrites", second, 2, 300, name => http.GetStringAsync(Url(name, "hot")));

        // Restores back and forth are the quickest way to many rows.
        for (int round = 0; await HistoryRowsAsync(on) < 1_000_000; round++)
        {
            await on.Admin.AdminAsync(
                "rewind", "restore", "--bucket", Bucket, "--prefix", "k", "--at", $"{(round % 2 == 0 ? first : second):s}Z",
                "--yes");
        }

        double[] idle = await Task.WhenAll(ClusterCpu.IdlePercentAsync(on, Rounds), ClusterCpu.IdlePercentAsync(off, Rounds));
        Report($"idle CPU with a million history rows ({idle[0]:0.0} %) beside an empty cluster", [idle[0] / idle[1]], 1.1);

        Uri Url(string name, string? key)
            => new(s3.GetPreSignedURL(new() { BucketName = name, Key = key, Expires = DateTime.UtcNow.AddHours(1) }));
    });

    private static Task<PutObjectResponse> PutAsync(AmazonS3Client s3, string key, byte[] body)
        => s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, InputStream = new MemoryStream(body) });

    private static Task RepeatAsync(int count, Func<int, Task> send)
        => Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (at, _) => await send(at));

    private static async Task<long> HistoryRowsAsync(ServerHosts cluster)
        => (long)JsonNode.Parse(await cluster.Admin.AdminAsync("rewind", "status", "--json"))!["versions"]!;

    private async Task WithTwoClustersAsync(string window, Func<ServerHosts, ServerHosts, Task> measure)
    {
        Skip.If(TestVariables.Number("PREDASTORE_REWIND_COST", 0) == 0, "scripts/bench.sh rewind runs it");
        using ServerHosts on = await ServerHosts.StartAsync(ClusterShape.Three, output);
        using ServerHosts off = await ServerHosts.StartAsync(ClusterShape.Three, output);
        foreach (ServerHosts cluster in new[] { on, off })
        {
            await new Events.ClusterAdmin(cluster).FinishUpgradeAsync();
            await cluster.Admin
                .AdminAsync("rewind", "set", "--default", "--keep", cluster == on ? window : "0", "--yes");
            await cluster.Client().PutBucketAsync(Bucket);
        }

        await on.RunAsync(() => measure(on, off));
        Assert.Empty(_missed);
    }

    private async Task CompareAsync(string what, DateTimeOffset time, double limit, int count, Func<string, Task> read)
    {
        string[] names = [MixedObjects.AliasOf(Bucket, time), Bucket];
        List<double> ratios = [];
        while (ratios.Count < Rounds)
        {
            var took = new TimeSpan[2];
            for (int turn = 0; turn < 2 * count; turn++)
            {
                long started = Stopwatch.GetTimestamp();
                await read(names[turn % 2]);
                took[turn % 2] += Stopwatch.GetElapsedTime(started);
            }

            ratios.Add(took[0] / took[1]);
        }

        Report($"latency of {what} through an alias", ratios, limit);
    }

    private void Report(string what, List<double> ratios, double limit)
    {
        double median = ratios.Order().ElementAt(ratios.Count / 2);
        output.WriteLine($"{what}: {median:0.00} times ({ratios.Min():0.00} to {ratios.Max():0.00}); the goal is {limit}");
        if (median > limit)
            _missed.Add(what);
    }
}
