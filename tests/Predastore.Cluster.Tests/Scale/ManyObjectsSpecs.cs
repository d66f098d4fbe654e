using System.Diagnostics;
using System.Net;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Scale;

/// <summary>Real processes with many objects or many disks. <c>scripts/bench.sh real OBJECTS</c> runs these.</summary>
public sealed class ManyObjectsSpecs(ITestOutputHelper output)
{
    private const string Bucket = ManyObjects.Bucket;
    private const int Rounds = 5, WarmUpRounds = 4, RoundsOfRequests = WarmUpRounds + Rounds, EntriesOfCut = 12_000;
    private const double GrowthMax = 1.5;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    private static int Objects => TestVariables.Number("PREDASTORE_SCALE_OBJECTS", 0);

    private static int Samples => Math.Clamp(Objects / 200, 100, 2000);

    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Hundred_times_the_objects_should_cost_little_more_and_a_wiped_replica_one_snapshot()
    {
        Skip.If(Objects == 0, "scripts/bench.sh real runs it");
        await ServerHosts.RunAsync(ClusterShape.ThreeOfFile, output, async cluster =>
        {
            await MakeBucketAsync(cluster);
            await CutLogAsync(cluster);
            await FillAsync(cluster, 0, Objects / 100);
            Dictionary<string, double> few = await MeasureAsync(cluster, Objects / 100);
            await FillAsync(cluster, Objects / 100, Objects);
            Dictionary<string, double> many = await MeasureAsync(cluster, Objects);
            foreach (string what in few.Keys)
                output.WriteLine(
                    $"{what}: {few[what]:0.00} with {Objects / 100:N0} objects, {many[what]:0.00} with {Objects:N0}");

            await CatchUpAsync(cluster);
            Assert.All(few.Keys, what => Assert.True(many[what] <= GrowthMax * few[what], what));
        });
    }

    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Backup_should_bring_one_of_many_objects_back_in_seconds()
    {
        Skip.If(Objects == 0, "scripts/bench.sh real runs it");
        await ServerHosts.RunAsync(ClusterShape.ThreeOfFile, output, async cluster =>
        {
            await MakeBucketAsync(cluster);
            await FillAsync(cluster, 0, Objects);
            Administrator admin = cluster.Admin;
            string repository = cluster.Files["repository"];
            await cluster.ConfirmKeyAsync();
            var watch = Stopwatch.StartNew();
            await admin.AdminAsync("backup", "--repository", repository);
            output.WriteLine($"the backup took {watch.Elapsed.TotalSeconds:0} s");

            // The first has shards, and the second is inline.
            using HttpClient http = cluster.Http();
            foreach (int number in (int[])[Objects / 30 * 10, (Objects / 30 * 20) + 1])
            {
                string key = ManyObjects.KeyOf(number);
                await cluster.Client().DeleteObjectAsync(Bucket, key);
                watch.Restart();
                CommandResult restored = await S3dProcess.RunAsync(
                    ["restore", "object", "--from", repository, "--bucket", Bucket, "--key", key, .. admin.Target]);
                Assert.True(restored.ExitCode == 0, restored.Error);
                await GetAsync(http, number);
                output.WriteLine($"{key} was back after {watch.Elapsed.TotalSeconds:0.0} s");
                Assert.InRange(watch.Elapsed.TotalSeconds, 0, 10);
            }
        });
    }

    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Sixteen_nodes_with_twelve_disks_should_become_ready_and_remove_no_member()
    {
        Skip.If(Objects == 0, "scripts/bench.sh real runs it");
        using ServerHosts cluster = await ServerHosts.CreateAsync(
            new ClusterShape(16, 8, 3) { Replicas = 5, DisksPerNode = 12, HasFile = true }, output);
        await cluster.RunAsync(async () =>
        {
            var watch = Stopwatch.StartNew();
            foreach (int node in cluster.Nodes)
                cluster.StartNode(node);
            await Wait.UntilAsync(
                async () => await cluster.TryStatusAsync() is { Health: "ok", Storages.Count: 192 },
                TimeSpan.FromSeconds(TestVariables.Number("READY_SECONDS", 600)), "the status is ok");
            await cluster.WaitReadyAsync();
            output.WriteLine($"16 nodes with 192 disks were ready after {watch.Elapsed.TotalSeconds:0} s");
            output.WriteLine($"idle, each takes {await ClusterCpu.IdlePercentAsync(cluster, Rounds) / 16:0.0} % of a core "
                + $"and {cluster.Nodes.Average(node => cluster[node].ResidentBytes >> 20):0} MiB");
            Assert.All(cluster.Nodes, node =>
                Assert.DoesNotContain("left the cluster", cluster.LogOf(node), StringComparison.Ordinal));
        });
    }

    // Without signatures the load leaves the cores to the nodes.
    private static async Task MakeBucketAsync(ServerHosts cluster)
    {
        await cluster.Client().PutBucketAsync(Bucket);
        await cluster.Client().PutBucketPolicyAsync(Bucket, $$"""
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:*",
              "Resource": ["arn:aws:s3:::{{Bucket}}", "arn:aws:s3:::{{Bucket}}/*"]}]}
            """);
    }

    private static async Task SendAsync(HttpClient http, HttpMethod method, string path, byte[]? body = null)
    {
        using var request = new HttpRequestMessage(
            method, $"/{Bucket}{path}")
        { Content = body is null ? null : new ByteArrayContent(body) };
        using HttpResponseMessage response = await http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static Task PutAsync(HttpClient http, int number)
        => SendAsync(http, HttpMethod.Put, $"/{ManyObjects.KeyOf(number)}", ManyObjects.BodyOf(number));

    private static async Task GetAsync(HttpClient http, int number)
        => Assert.Equal(ManyObjects.BodyOf(number), await http.GetByteArrayAsync($"/{Bucket}/{ManyObjects.KeyOf(number)}"));

    // The log lacks the objects of a fill. So it must not reach back to its start, or a new replica would only replay it.
    private static async Task CutLogAsync(ServerHosts cluster)
    {
        using HttpClient http = cluster.Http();
        await Parallel.ForAsync(
            0, EntriesOfCut, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, _) => await PutAsync(http, 1));
    }

    private static async Task<double> P99Async(Func<Task> request)
    {
        List<double> times = [];
        while (times.Count < Samples)
        {
            long started = Stopwatch.GetTimestamp();
            await request();
            times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }

        return times.Order().ElementAt(Samples * 99 / 100);
    }

    private static string Text(IEnumerable<double> rounds) => string.Join(' ', rounds.Select(round => $"{round:0.0}"));

    private async Task<Dictionary<string, double>> MeasureAsync(ServerHosts cluster, int objects)
    {
        using HttpClient http = cluster.Http();
        var random = new Random(1);
        (string Name, Func<Task> Send, List<double> Rounds)[] requests =
        [
            ("GET", () => GetAsync(http, random.Next(objects)), []),
            ("PUT", () => PutAsync(http, random.Next(objects)), []),
            ("LIST", () => SendAsync(http, HttpMethod.Get, $"?list-type=2&max-keys=20&start-after={random.Next():x8}"), []),
        ];
        for (int round = 0; round < RoundsOfRequests; round++)
        {
            foreach ((_, Func<Task> send, List<double> rounds) in requests)
                rounds.Add(await P99Async(send));
        }

        // The median after a warm-up, during which the runtime optimises code, and RocksDB compacts what the fill wrote.
        Dictionary<string, double> figures = requests.ToDictionary(
            one => $"p99 of {one.Name} in ms", one => one.Rounds.Skip(WarmUpRounds).Order().ElementAt(Rounds / 2));
        foreach ((string name, _, List<double> rounds) in requests)
            output.WriteLine($"p99 of each round of {name} with {objects:N0} objects: {Text(rounds)}");

        await Wait.UntilAsync(
            async () => await cluster.TryStatusAsync() is { Maintenance.GarbageBacklog: 0 }, Limit, "the garbage is collected");
        figures["idle CPU of three nodes in % of a core"] = await ClusterCpu.IdlePercentAsync(cluster, Rounds);
        figures["seconds until a killed node is ready"] = await SecondsToReadyAsync(cluster, requests[1].Send);
        return figures;
    }

    // The median of some kills, because a start takes longer if the node has led, or has many entries to apply again.
    private async Task<double> SecondsToReadyAsync(ServerHosts cluster, Func<Task> put)
    {
        List<double> rounds = [];
        while (rounds.Count < Rounds)
        {
            await P99Async(put);
            await cluster.KillAsync(3);
            var watch = Stopwatch.StartNew();
            cluster.StartNode(3);
            await cluster.WaitReadyAsync(3);
            rounds.Add(watch.Elapsed.TotalSeconds);
        }

        output.WriteLine($"seconds of each start: {Text(rounds)}");
        return rounds.Order().ElementAt(Rounds / 2);
    }

    private async Task FillAsync(ServerHosts cluster, int from, int to)
    {
        string program = Environment.GetEnvironmentVariable("PREDASTORE_BENCHMARKS")
            ?? throw new InvalidOperationException("PREDASTORE_BENCHMARKS is not set; run scripts/bench.sh real");
        await Task.WhenAll(cluster.Nodes.Select(node => cluster[node].TerminateAsync()));
        var watch = Stopwatch.StartNew();
        using var fill = Process.Start("dotnet", [program, "fill", cluster.Files.Path, $"{from}", $"{to}"]);
        await fill.WaitForExitAsync().WaitAsync(TimeSpan.FromHours(3));
        Assert.Equal(0, fill.ExitCode);
        long bytes = new DirectoryInfo(cluster.Files.DbFolder(1)).EnumerateFiles("*.sst", SearchOption.AllDirectories)
            .Sum(file => file.Length);
        output.WriteLine($"{to - from:N0} objects in {watch.Elapsed.TotalSeconds:0} s; a replica has {bytes >> 20:N0} MiB");

        await cluster.StartAllAsync();
    }

    private async Task CatchUpAsync(ServerHosts cluster)
    {
        await cluster.KillAsync(3);
        Directory.Delete(cluster.Files.DbFolder(3), recursive: true);
        await Wait.UntilAsync(async () => await cluster.TryStatusAsync() is { Raft.Leader: 1 or 2 }, Limit, "another node leads");
        cluster.StartNode(3, "--new-replica");
        using HttpClient http = cluster.Http();
        var watch = Stopwatch.StartNew();
        Task replaced = ReplaceAsync();
        int puts = 0;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!replaced.IsCompleted)
                await PutAsync(http, Objects + (10 * Interlocked.Increment(ref puts)) + 1);
        }));
        await replaced;

        output.WriteLine($"a wiped replica voted again after {watch.Elapsed.TotalSeconds:0} s, beside {puts:N0} PUTs");
        using HttpClient third = cluster.Http(3);
        for (int i = 0; i < Samples; i++)
            await GetAsync(third, Noise.Below(Objects));
        Assert.Single(
            cluster.LogOf(3).Split('\n'), line => line.Contains("by a received snapshot", StringComparison.Ordinal));

        async Task ReplaceAsync()
        {
            await cluster.WaitReadyAsync(3);
            await cluster.Admin.AdminAsync("node", "replace", "--node", "3");
        }
    }
}
