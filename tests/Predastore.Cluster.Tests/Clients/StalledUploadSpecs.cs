using System.Diagnostics;
using System.Net.Security;
using System.Text;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>Clients that declare much, send little and stop, against real processes.</summary>
[Collection(SharedCluster.Name)]
public sealed partial class StalledUploadSpecs(SharedCluster shared)
{
    private const string Bucket = "stalled";
    private const int Uploads = 64;
    private const long DeclaredBytes = 512L << 20;
    private const int SentBytes = 1 << 20;
    private const long BytesPerUploadMax = 4 << 20;

    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task F19_stalled_uploads_should_be_abandoned_hold_little_memory_and_leave_the_old_object()
    {
        return StallAsync();
    }

    private Task StallAsync() => shared.Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = shared.Cluster.Client(1);
        await s3.PutBucketAsync(Bucket);
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = "old", ContentBody = "what must stay" });
        Uri target = await TlsWire.PresignedAsync(s3, HttpVerb.PUT, Bucket, "old");
        S3dProcess gate = shared.Cluster[1];
        long before = gate.ResidentBytes;
        long started = Stopwatch.GetTimestamp();
        var wire = new TlsWire(shared.Cluster.Files.CaFile);
        Stream[] clients = await Task.WhenAll(Enumerable.Range(0, Uploads).Select(_ => BeginAsync(wire, target)));
        try
        {
            long held = gate.ResidentBytes - before;
            string[] answers = await Task.WhenAll(clients.Select(AnswerAsync));
            TimeSpan took = Stopwatch.GetElapsedTime(started);

            Assert.Equal(["RequestTimeout"], answers.Distinct());
            Assert.InRange(took, IdleLimit - TimeSpan.FromSeconds(1), Patience);
            Assert.InRange(held / Uploads, long.MinValue, BytesPerUploadMax);
            Assert.Equal("what must stay", await s3.TextAsync(Bucket, "old"));
        }
        finally
        {
            foreach (Stream client in clients)
                await client.DisposeAsync();
        }
    });

    private static async Task<Stream> BeginAsync(TlsWire wire, Uri target)
    {
        SslStream tls = await wire.BeginPutAsync(target, DeclaredBytes);
        await tls.WriteAsync(Noise.Bytes(SentBytes));
        return tls;
    }

    // The code of the error. The other side may end the connection with a reset: there are bytes that it never read.
    private static async Task<string> AnswerAsync(Stream client)
    {
        using var limit = new CancellationTokenSource(Patience);
        using var answer = new MemoryStream();
        try
        {
            await client.CopyToAsync(answer, limit.Token);
        }
        catch (IOException)
        {
            // See above; what came before counts.
        }

        string text = Encoding.UTF8.GetString(answer.ToArray());
        return ErrorCode().Match(text) is { Success: true } code ? code.Groups[1].Value : text;
    }

    [GeneratedRegex("<Code>(.*?)</Code>")]
    private static partial Regex ErrorCode();
}
