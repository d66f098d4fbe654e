using System.Diagnostics;
using System.Globalization;
using System.Net.Security;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>
/// Many clients that take an answer at 1 KiB/s, against real processes. SLOW_READERS asks for another number than that of every build,
/// for longer, and for what they do to reads beside them; it needs about as many file handles.
/// </summary>
[Collection(SharedCluster.Name)]
public sealed class SlowReaderSpecs(SharedCluster shared, ITestOutputHelper output)
{
    private const string Bucket = "slow-readers";
    private const string Key = "large";
    private const long ObjectBytes = 8 << 20;
    private const int BytesPerSecond = 1 << 10;
    private const int ReceiveBytes = 8 << 10;
    private const int AtOnce = 16;
    // What the garbage collector leaves for later comes to it, and varies.
    private const long BytesMax = 150 << 20;
    private const long BytesPerReaderMax = 256 << 10;

    private static readonly string? Asked = Environment.GetEnvironmentVariable("SLOW_READERS");
    private static readonly int Readers = TestVariables.Number("SLOW_READERS", 200);
    private static readonly int Reads = Asked is null ? 5 : 200;
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(Asked is null ? 5 : 30);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public Task S17_F20_slow_readers_should_hold_little_memory_and_harm_nobody() => shared.Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = shared.Cluster.Client(1);
        await WellBehaved.PrepareAsync(s3, Bucket);
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = Key, InputStream = new PatternStream(ObjectBytes) });
        Uri source = await TlsWire.PresignedAsync(s3, HttpVerb.GET, Bucket, Key);

        // A gate that has served as many at once before: what counts is what is held for those that are slow.
        await Parallel.ForAsync(0, 4 * AtOnce, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (_, cancel) =>
        {
            using GetObjectResponse got = await s3.GetObjectAsync(Bucket, Key, cancel);
            await got.ResponseStream.CopyToAsync(Stream.Null, cancel);
        });
        await WellBehaved.P99Async(s3, Bucket, Reads);
        TimeSpan alone = await WellBehaved.P99Async(s3, Bucket, Reads);
        S3dProcess gate = shared.Cluster[1];
        long before = gate.ResidentBytes;
        int descriptors = gate.OpenDescriptors;
        var wire = new TlsWire(shared.Cluster.Files.CaFile);
        var readers = new SslStream?[Readers];
        using var stop = new CancellationTokenSource();
        try
        {
            await Parallel.ForAsync(0, Readers, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (i, _) => readers[i] = await wire.BeginGetAsync(source, ReceiveBytes));
            long started = Stopwatch.GetTimestamp();
            Task<long>[] reading = [.. readers.Select(reader => ReadSlowlyAsync(reader!, stop.Token))];
            TimeSpan beside = await WellBehaved.P99Async(s3, Bucket, Reads);
            long held = 0;
            while (Stopwatch.GetElapsedTime(started) < Hold)
            {
                held = Math.Max(held, gate.ResidentBytes - before);
                await Task.Delay(100);
            }

            await stop.CancelAsync();
            long[] taken = await Task.WhenAll(reading);

            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{Readers} slow readers: {held >> 20} MiB, reads p99 {beside.TotalMilliseconds:F1} ms, without {alone.TotalMilliseconds:F1} ms"));
            Assert.All(taken, bytes => Assert.InRange(bytes, BytesPerSecond, ObjectBytes / 2));
            Assert.InRange(held, long.MinValue, BytesMax + (Readers * BytesPerReaderMax));
            SpeedGoal.Check(beside <= WellBehaved.SlowerMax * alone, $"p99 {beside}, and {alone} alone");

            // Who goes on faster gets all of it.
            await ReadRestAsync(readers[0]!, taken[0]).WaitAsync(Patience);

            // Those who go away cut no connection between nodes: reads of others would find none, or fail.
            int refused = RefusedByPeers();
            Close(readers);
            await Wait.UntilAsync(
                () => gate.OpenDescriptors < descriptors + (Readers / 2), Patience, "the gate has let go of readers that went away");
            await WellBehaved.P99Async(s3, Bucket, Reads);
            Assert.Equal(refused, RefusedByPeers());
        }
        finally
        {
            Close(readers);
        }
    });

    private int RefusedByPeers()
        => new[] { 2, 3 }.Sum(node => shared.Cluster.LogOf(node).Split("Refused a data connection").Length);

    private static void Close(IEnumerable<SslStream?> readers)
    {
        foreach (SslStream? reader in readers)
            reader?.Dispose();
    }

    // Returns how many bytes of the body it took, all of them right.
    private static async Task<long> ReadSlowlyAsync(SslStream reader, CancellationToken stop)
    {
        await using var expected = new PatternStream(ObjectBytes);
        while (!stop.IsCancellationRequested)
        {
            await expected.ExpectNextAsync(reader, BytesPerSecond);
            await Task.Delay(TimeSpan.FromSeconds(1), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return expected.Position;
    }

    private static async Task ReadRestAsync(SslStream reader, long from)
    {
        await using var expected = new PatternStream(ObjectBytes) { Position = from };
        while (expected.Position < ObjectBytes)
            await expected.ExpectNextAsync(reader, (int)Math.Min(64 << 10, ObjectBytes - expected.Position));
    }
}
