using System.Diagnostics;
using System.Net.Security;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>
/// Memory of a gate is bounded by what is under way, never by the size of objects. MEMORY_MEBIBYTES asks for other sizes, MEMORY_ROUNDS for more whole
/// transfers one after the other (sizes compare only where as many bytes went through: a process under load grows for some minutes), MEMORY_AT_ONCE
/// for more transfers that are cut.
/// </summary>
[Collection(SharedCluster.Name)]
public sealed class MemorySpecs(SharedCluster shared, ITestOutputHelper output)
{
    private const int WholeAtOnce = 4;
    private const int PieceBytes = 64 << 10;

    // Of all transfers that are cut, together: what two cores carry, so that none waits for the others.
    private const int BytesPerSecond = 64 << 20;

    private static readonly long ObjectBytes = (long)TestVariables.Number("MEMORY_MEBIBYTES", 64) << 20;
    private static readonly int Rounds = TestVariables.Number("MEMORY_ROUNDS", 1);
    private static readonly int CutAtOnce = TestVariables.Number("MEMORY_AT_ONCE", 16);
    private static readonly long CutBytes = Math.Min(ObjectBytes / 8, 256 << 20);

    private static readonly TimeSpan Sample = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CutLimit = TimeSpan.FromMinutes(30);

    private readonly string _bucket = $"memory-{Guid.NewGuid():n}";

    [Fact]
    public Task Gate_should_stay_small_under_large_uploads_and_downloads() => shared.Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = await PrepareAsync();

        long peak = await PeakAsync(async () =>
        {
            for (int round = 0; round < Rounds; round++)
                await Task.WhenAll(Enumerable.Range(1, WholeAtOnce).SelectMany(i => new[] { PutAsync(s3, i), GetAsync(s3) }));
        });

        output.WriteLine($"peak {peak >> 20} MiB with {WholeAtOnce} uploads and downloads of {ObjectBytes >> 20} MiB, {Rounds} times");
        Assert.InRange(peak, 1, 700L << 20);
    });

    [Fact]
    public Task F21_gate_should_stay_small_under_many_transfers_that_are_cut() => shared.Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = await PrepareAsync();
        var wire = new TlsWire(shared.Cluster.Files.CaFile);
        Uri source = await TlsWire.PresignedAsync(s3, HttpVerb.GET, _bucket, Key(0));

        long peak = await PeakAsync(() => Task.WhenAll(Enumerable.Range(0, CutAtOnce).SelectMany(i => new[]
        {
            CutPutAsync(s3, wire, $"cut-{i}"),
            CutGetAsync(wire, source),
        })).WaitAsync(CutLimit));

        output.WriteLine($"peak {peak >> 20} MiB with {CutAtOnce} uploads and downloads of {ObjectBytes >> 20} MiB, cut after {CutBytes >> 20} MiB");
        Assert.InRange(peak, 1, 1L << 30);
        ListObjectsV2Response cut = await s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = _bucket, Prefix = "cut-" });
        Assert.Equal(0, cut.KeyCount);
    });

    private static string Key(int i) => $"object-{i}";

    private async Task<AmazonS3Client> PrepareAsync()
    {
        AmazonS3Client s3 = shared.Cluster.Client(1);
        await s3.PutBucketAsync(_bucket);
        await PutAsync(s3, 0);
        return s3;
    }

    // Most bytes that the gate has resident meanwhile.
    private async Task<long> PeakAsync(Func<Task> load)
    {
        S3dProcess gate = shared.Cluster[1];
        long peak = 0;
        Task loading = load();
        while (!loading.IsCompleted)
        {
            peak = Math.Max(peak, gate.ResidentBytes);
            await Task.WhenAny(loading, Task.Delay(Sample));
        }

        await loading;
        return peak;
    }

    private Task PutAsync(AmazonS3Client s3, int i) => s3.PutObjectAsync(new PutObjectRequest
    {
        BucketName = _bucket, Key = Key(i), InputStream = new PatternStream(ObjectBytes),
    });

    private async Task GetAsync(AmazonS3Client s3)
    {
        using GetObjectResponse response = await s3.GetObjectAsync(_bucket, Key(0));
        await using var expected = new PatternStream(ObjectBytes);
        while (expected.Position < ObjectBytes)
            await expected.ExpectNextAsync(response.ResponseStream, PieceBytes);
    }

    private async Task CutPutAsync(AmazonS3Client s3, TlsWire wire, string key)
    {
        await using SslStream upload = await wire.BeginPutAsync(await TlsWire.PresignedAsync(s3, HttpVerb.PUT, _bucket, key), ObjectBytes);
        await using var content = new PatternStream(ObjectBytes);
        byte[] piece = new byte[PieceBytes];
        await PacedAsync(async () =>
        {
            content.ReadExactly(piece);
            await upload.WriteAsync(piece);
        });
    }

    private static async Task CutGetAsync(TlsWire wire, Uri source)
    {
        await using SslStream download = await wire.BeginGetAsync(source);
        await using var expected = new PatternStream(ObjectBytes);
        await PacedAsync(() => expected.ExpectNextAsync(download, PieceBytes));
    }

    private static async Task PacedAsync(Func<Task> movePiece)
    {
        double bytesPerSecond = BytesPerSecond / (2.0 * CutAtOnce);
        long started = Stopwatch.GetTimestamp();
        for (long moved = 0; moved < CutBytes; moved += PieceBytes)
        {
            await movePiece();
            TimeSpan ahead = TimeSpan.FromSeconds(moved / bytesPerSecond) - Stopwatch.GetElapsedTime(started);
            if (ahead > TimeSpan.Zero)
                await Task.Delay(ahead);
        }
    }
}
