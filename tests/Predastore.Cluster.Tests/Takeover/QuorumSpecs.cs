using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>An erasure set without a quorum causes 503, and never makes a key look absent.</summary>
public sealed class QuorumSpecs
{
    private const string Bucket = "files";
    private const int Clones = 30_000;

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task Set_below_its_quorum_should_cause_no_404_and_no_short_listing(string release)
    {
        using var lab = new TakeoverLab(MinioLayout.TwoPools with { Release = release });
        await lab.WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync(Bucket);
            await SourceObjects.EachAsync(Enumerable.Range(0, 4).SelectMany(KeysOf), key => old.WriteAsync(Bucket, key, key));
        });

        // The listing of these comes first, and lasts until the first drives are gone.
        string sample = KeysOf(0).First(key => Directory.Exists(lab.Drives[12, $"{Bucket}/{key}"]));
        await lab.Drives.CloneAsync([9, 10, 11, 12], $"{Bucket}/{sample}", $"{Bucket}/clones/", Clones);
        await lab.StartAsync();

        // Each round has its own keys, which no request has imported. The last one loses a whole pool.
        int[][] losses = [[1, 2, 3], [6, 7, 8], [9, 10, 12], [9, 10, 11, 12]];
        lab.Drives.Hide(losses[0]);
        foreach ((int round, int[] lost) in losses.Index())
        {
            await Wait.UntilAsync(
                async () => (await lab.StatusAsync()).Drives is { Spare: < 0 }, ServerHosts.Limit, "the loss is seen");
            Assert.False((await lab.StatusAsync()).Buckets.Single().Listed);
            Assert.InRange(await CountUnavailableAsync(lab.S3, round), 1, int.MaxValue);
            await lab.Hosts.KillAllAsync();
            lab.Drives.Show(lost);
            lab.Drives.Hide(losses.ElementAtOrDefault(round + 1) ?? []);
            await lab.StartAsync();
        }

        await lab.UntilAsync(bucket => bucket.Listed);
        foreach (int round in Enumerable.Range(0, losses.Length))
            Assert.Equal(0, await CountUnavailableAsync(lab.S3, round));
        Assert.Equal(Clones + (losses.Length * KeysOf(0).Count()), (await lab.StatusAsync()).Buckets.Single().Versions);
    }

    private static IEnumerable<string> KeysOf(int round) => Enumerable.Range(100, 60).Select(number => $"round{round}/{number}");

    // Each request must get the right response, or 503.
    private static async Task<int> CountUnavailableAsync(AmazonS3Client s3, int round)
    {
        int unavailable = 0;
        await SourceObjects.EachAsync(KeysOf(round), async key =>
        {
            await TryAsync(async () => Assert.Equal(key, await s3.TextAsync(Bucket, key)));
            await TryAsync(() => s3.GetObjectMetadataAsync(Bucket, key));
            AmazonS3Exception refused = await Assert.ThrowsAsync<AmazonS3Exception>(
                () => s3.WriteAsync(Bucket, key, "new", put => put.IfNoneMatch = "*"));
            Assert.Contains(
                refused.StatusCode, (HttpStatusCode[])[HttpStatusCode.PreconditionFailed, HttpStatusCode.ServiceUnavailable]);
        });
        foreach (int page in (int[])[7, 1000])
        {
            await TryAsync(async () => Assert.Equal(KeysOf(round), await s3.Paginators
                .ListObjectsV2(new() { BucketName = Bucket, Prefix = $"round{round}/", MaxKeys = page }).S3Objects
                .Select(one => one.Key).ToListAsync()));
        }

        return unavailable;

        async Task TryAsync(Func<Task> request)
        {
            try
            {
                await request();
            }
            catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                Interlocked.Increment(ref unavailable);
            }
        }
    }
}
