using System.Net;
using System.Text.Json;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>The space that the status reports, against what really fits.</summary>
public sealed class UsableSpaceSpecs(ITestOutputHelper output)
{
    private const string Bucket = "data";
    private const long MiB = 1 << 20;

    [SkippableTheory]
    [InlineData(150, 400, 400, 400)]
    [InlineData(400, 400, 400, 150)]
    public async Task Usable_space_of_unequal_disks_should_be_within_a_tenth_of_what_fits(params int[] sizesMiB)
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer();
        foreach ((int disk, int size) in sizesMiB.Index())
            server.Mount($"d{disk}", size * MiB);
        await server.StartAsync([.. sizesMiB.Select((_, disk) => server[$"d{disk}"])]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync(Bucket);
        long promised = (await StatusAsync(server)).Space!.UsableBytes, stored = 0;

        while (await FitsAsync(s3, $"{stored}"))
            stored += MiB;

        ClusterStatus full = await StatusAsync(server);
        output.WriteLine($"reported {promised / MiB} MiB, stored {stored / MiB} MiB; then {full.Space}");
        Assert.InRange(promised, stored * 0.9, stored * 1.1);
        Assert.InRange(full.Space!.UsableBytes, 0, stored / 20);
        Assert.Equal(sizesMiB.Sum() * MiB, full.Space.Bytes.Total);
        Assert.InRange(full.Space.Bytes.Objects, stored * 2, stored * 3);
        Assert.InRange(full.Space.Bytes.Other, 0, full.Space.Bytes.Total / 50);
        Assert.Contains(full.Warnings, warning => warning.Contains(": objects take", StringComparison.Ordinal));
    }

    private static async Task<bool> FitsAsync(AmazonS3Client s3, string key)
    {
        try
        {
            await s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, InputStream = new PatternStream(MiB) });
            return true;
        }
        catch (AmazonS3Exception refused) when (refused.StatusCode == HttpStatusCode.InsufficientStorage)
        {
            return false;
        }
    }

    private static async Task<ClusterStatus> StatusAsync(OneServer server)
    {
        ClusterStatus? status = null;
        await Wait.UntilAsync(
            async () =>
            {
                string json = await server.AskAsync("status", "--json");
                status = JsonSerializer.Deserialize(json, ClusterStatusJson.Default.ClusterStatus);
                return status is { Space.Complete: true };
            },
            OneServer.Limit, "the space of all disks");
        return status!;
    }
}
