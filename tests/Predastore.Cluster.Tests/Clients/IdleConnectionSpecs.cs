using System.Globalization;
using System.Net.Security;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>
/// Many clients that only hold a connection, against real processes. IDLE_CONNECTIONS asks for another number than that of every build,
/// and for what they do to reads beside them; it needs about as many file handles.
/// </summary>
[Collection(SharedCluster.Name)]
public sealed class IdleConnectionSpecs(SharedCluster shared, ITestOutputHelper output)
{
    private const string Bucket = "idle-connections";
    private const int AtOnce = 16;
    private const long BytesPerConnectionMax = 64 << 10;

    private static readonly string? Asked = Environment.GetEnvironmentVariable("IDLE_CONNECTIONS");
    private static readonly int Reads = Asked is null ? 5 : 200;
    private static readonly int Connections = TestVariables.Number("IDLE_CONNECTIONS", 200);

    [Fact]
    public Task S17_F20_idle_connections_should_hold_little_memory_and_harm_nobody() => shared.Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = shared.Cluster.Client(1);
        await WellBehaved.PrepareAsync(s3, Bucket);
        await WellBehaved.P99Async(s3, Bucket, Reads);
        TimeSpan alone = await WellBehaved.P99Async(s3, Bucket, Reads);
        S3dProcess gate = shared.Cluster[1];
        long before = gate.ResidentBytes;
        var idle = new SslStream?[Connections];
        try
        {
            var wire = new TlsWire(shared.Cluster.Files.CaFile);
            await Parallel.ForAsync(0, Connections, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (i, _) =>
                idle[i] = await wire.ConnectAsync(shared.Cluster.Address(1), ClusterFolder.S3Port));
            long held = gate.ResidentBytes - before;
            TimeSpan beside = await WellBehaved.P99Async(s3, Bucket, Reads);

            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{Connections} idle connections: {held >> 20} MiB, reads p99 {beside.TotalMilliseconds:F1} ms, without {alone.TotalMilliseconds:F1} ms"));
            Assert.InRange(held, long.MinValue, Connections * BytesPerConnectionMax);
            SpeedGoal.Check(beside <= WellBehaved.SlowerMax * alone, $"p99 {beside}, and {alone} alone");

            // Those that came last still stand and are served.
            await idle[^1]!.WriteAsync("GET /_/health/live HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
            byte[] answer = new byte[12];
            await idle[^1]!.ReadExactlyAsync(answer);
            Assert.Equal("HTTP/1.1 200"u8.ToArray(), answer);
        }
        finally
        {
            foreach (SslStream? one in idle)
                if (one is not null)
                    await one.DisposeAsync();
        }
    });
}
