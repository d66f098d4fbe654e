using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// A replica that was away while the log was cut many times gets all metadata as a snapshot: the others serve meanwhile, nobody holds it in
/// memory, and afterwards the replica answers by itself for every key. CHAOS_MEBIBYTES of names, metadata and tags.
/// </summary>
[Collection(Alone.Name)]
public sealed class SnapshotSpecs(ITestOutputHelper output)
{
    private const string Bucket = "snapshot";
    private const int Away = 3;
    private const int PutsAtOnce = 16;
    private const int SampleKeys = 200;

    // All that S3 allows one object.
    private const int KeyChars = 1_000;
    private const int MetadataChars = 2_000;
    private const int Tags = 10;
    private const int TagNameChars = 120;
    private const int TagChars = 256;
    private const int CharsEach = KeyChars + MetadataChars + (Tags * (TagNameChars + TagChars));

    private const long ResidentMax = 1L << 30;

    private static readonly TimeSpan UndisturbedTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan FilledLimit = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan LeaderLimit = TimeSpan.FromSeconds(30);

    private readonly ChaosOptions _options = new();

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task F13_replica_that_was_away_should_be_filled_while_the_others_serve()
    {
        using ChaosCluster chaos = await ChaosCluster.StartAsync(
            ClusterShape.Three with { Hocon = "predastore.raft-history.bytes-max = 0" }, _options, output);
        await chaos.RunAsync(async cluster =>
        {
            int count = (int)(_options.Bytes / CharsEach);
            AmazonS3Client[] gates = [cluster.Client(1), cluster.Client(2)];
            var objects = new ObjectSet(40, 64 << 10, isMixed: true);
            await gates[0].PutBucketAsync(Bucket);
            await gates[0].PutBucketAsync(ObjectSet.Bucket);
            await objects.PutAllAsync(gates);
            await cluster.KillAsync(Away);
            await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = PutsAtOnce }, async (number, cancel) =>
                await gates[number % 2].PutObjectAsync(Request(number), cancel));

            double before = await QuietAsync(gates, objects);
            TimeSpan took;
            double during;
            int requests;
            await using (var load = new Foreground(gates, objects, 2, Pause))
            {
                ulong commit = (await cluster.StatusAsync()).Raft.CommitIndex;
                long started = Stopwatch.GetTimestamp();
                cluster.StartNode(Away);
                await cluster.StatusAsync(1, status => status.Nodes.Any(node => node.Node == Away && node.Replica?.AppliedIndex >= commit), FilledLimit);
                took = Stopwatch.GetElapsedTime(started);
                (during, requests) = (load.Percentile(0.99), load.Milliseconds.Count);
                Assert.True(load.Failures.IsEmpty, string.Join(Environment.NewLine, load.Failures.Take(10)));
            }

            await cluster.WaitReadyAsync();
            long[] resident = [.. cluster.Nodes.Select(node => cluster[node].ResidentBytesMax)];
            chaos.Say($"snapshot: {count} keys, {_options.Bytes >> 20} MiB of names, metadata and tags; filled {took.TotalSeconds:0.0} s after the start; "
                + $"p99 {during:0} ms of {requests} requests meanwhile, {before:0} ms before; "
                + $"at most {string.Join(", ", resident.Select(bytes => bytes >> 20))} MiB resident");
            Assert.True(cluster.HasLogged(Away, "by a received snapshot"), "it was filled by the log");
            Assert.All(resident, bytes => Assert.InRange(bytes, 1, ResidentMax));

            // Half of the majority now, and what its gate answers comes from its own rows.
            await cluster.KillAsync(1);
            await Wait.UntilAsync(() => ChaosCluster.TakesWriteAsync(chaos.Clients[Away - 1]), LeaderLimit, "a write with the filled replica's vote");
            await CheckAsync(cluster.Client(Away), count);
        });
    }

    private static async Task<double> QuietAsync(AmazonS3Client[] gates, ObjectSet objects)
    {
        await using var quiet = new Foreground(gates, objects, 2, Pause);
        await Task.Delay(UndisturbedTime);
        Assert.Empty(quiet.Failures);
        return quiet.Percentile(0.99);
    }

    private async Task CheckAsync(AmazonS3Client s3, int count)
    {
        int next = 0;
        await foreach (S3Object found in s3.Paginators.ListObjectsV2(new ListObjectsV2Request { BucketName = Bucket }).S3Objects)
            Assert.Equal(Key(next++), found.Key);
        Assert.Equal(count, next);

        var random = new Random(_options.Seed);
        for (int i = 0; i < SampleKeys; i++)
        {
            PutObjectRequest put = Request(random.Next(count));
            GetObjectMetadataResponse head = await s3.GetObjectMetadataAsync(Bucket, put.Key);
            Assert.Equal(put.Metadata["m"], head.Metadata["m"]);
            GetObjectTaggingResponse tags = await s3.GetObjectTaggingAsync(new GetObjectTaggingRequest { BucketName = Bucket, Key = put.Key });
            Assert.Equal(Sorted(put.TagSet), Sorted(tags.Tagging));
        }
    }

    private static IEnumerable<string> Sorted(IEnumerable<Tag> tags) => tags.Select(tag => $"{tag.Key}={tag.Value}").Order(StringComparer.Ordinal);

    private string Key(int number) => $"{number:d8}-{Text(new Random(_options.Seed ^ number), KeyChars - 9)}";

    private PutObjectRequest Request(int number)
    {
        var random = new Random(~number);
        var request = new PutObjectRequest
        {
            BucketName = Bucket,
            Key = Key(number),
            ContentBody = "",
            TagSet = [.. Enumerable.Range(0, Tags).Select(_ => new Tag { Key = Text(random, TagNameChars), Value = Text(random, TagChars) })],
        };
        request.Metadata["m"] = Text(random, MetadataChars);
        return request;
    }

    private static string Text(Random random, int chars) => random.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", chars);
}
