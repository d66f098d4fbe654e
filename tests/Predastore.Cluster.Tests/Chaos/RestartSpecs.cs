using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>All nodes stop and start, in good order and by kill -9 in turn, over many keys.</summary>
[Collection(Alone.Name)]
public sealed class RestartSpecs(ITestOutputHelper output)
{
    private const string Bucket = "restarts";
    private const int PutsAtOnce = 16;
    private const int SampleKeys = 100;

    private static readonly TimeSpan ReadyMax = TimeSpan.FromSeconds(15);

    private readonly ChaosOptions _options = new();

    [SkippableFact]
    [Trait("Speed", "Goal")]
    [Trait("Tier", "Long")]
    public async Task Cluster_should_serve_soon_after_every_restart_of_all_nodes()
    {
        using ChaosCluster chaos = await ChaosCluster.StartAsync(_options.Shape, _options, output);
        await chaos.RunAsync(async cluster =>
        {
            await chaos.Clients[0].PutBucketAsync(Bucket);
            await ForAllAsync(Enumerable.Range(0, _options.Keys), number => Gate(chaos, number).PutObjectAsync(
                new PutObjectRequest { BucketName = Bucket, Key = Key(number), ContentBody = Key(number) }));
            var random = new Random(_options.Seed);
            var ready = new List<double>();
            for (int round = 1; round <= _options.Rounds; round++)
            {
                if (round % 2 == 0)
                    await cluster.KillAllAsync();
                else
                    await cluster.StopAsync([.. cluster.Nodes]);
                TimeSpan took = await chaos.StartAllAsync();
                ready.Add(took.TotalSeconds);
                SpeedGoal.Within(ReadyMax.TotalSeconds, took.TotalSeconds, $"the start of round {round}");
                await ForAllAsync(Enumerable.Range(0, SampleKeys).Select(_ => random.Next(_options.Keys)), number => ReadAsync(Gate(chaos, number), Key(number)));
            }

            Assert.Equal(_options.Keys, await chaos.Clients[0].Paginators.ListObjectsV2(new() { BucketName = Bucket }).S3Objects.CountAsync());
            ready.Sort();
            chaos.Say($"restarts: {_options.Rounds} of all nodes over {_options.Keys} keys, ready after {ready[0]:0.0} to {ready[^1]:0.0} s, "
                + $"{ready[ready.Count / 2]:0.0} s in the median");
        });
    }

    private static string Key(int number) => $"key-{number:d7}";

    private static AmazonS3Client Gate(ChaosCluster chaos, int number) => chaos.Clients[number % chaos.Clients.Count];

    private static async Task ReadAsync(AmazonS3Client s3, string key) => Assert.Equal(key, await s3.TextAsync(Bucket, key));

    private static Task ForAllAsync(IEnumerable<int> numbers, Func<int, Task> act) =>
        Parallel.ForEachAsync(numbers, new ParallelOptions { MaxDegreeOfParallelism = PutsAtOnce }, async (number, _) => await act(number));
}
