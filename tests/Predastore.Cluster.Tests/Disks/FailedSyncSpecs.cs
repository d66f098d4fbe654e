using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Shards.Segments;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>The I/O error that every run has time for. <see cref="DiskErrorSpecs"/> fails more calls, under load.</summary>
public sealed class FailedSyncSpecs(ITestOutputHelper output)
{
    // Far more than the attempts for which the gate has time.
    private const int SegmentsMax = 256;

    [SkippableFact]
    public Task Write_whose_sync_fails_should_be_refused_and_cost_no_other_object()
        => DiskCluster.RunAsync(DiskCluster.Shape(1), output, async cluster =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            AmazonS3Client once = cluster.OnceClient();

            // The gate tries a failed shard again, in a new segment. So the syncs of the next segments fail too.
            string folder = Path.Combine(cluster.Files.StorageFolder(1), SegmentStore.SegmentsFolder);
            IEnumerable<string> segments = Enumerable.Range(0, SegmentsMax).Select(n => Path.Combine(folder, $"{n:x8}.segment"));
            using FailingCalls failing = await FailingCalls.AttachAsync(
                cluster[1].Pid, "fdatasync", cluster.Files["strace.log"], segments);
            AmazonS3Exception refused = await Assert.ThrowsAsync<AmazonS3Exception>(() => PutAsync(once, "refused"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
            await failing.DetachAsync();
            Assert.NotEmpty(failing.Files());

            // A second sync of a file could succeed, although the first one lost its bytes.
            Assert.Distinct(failing.Files());

            await cluster.KillAsync(1);
            await cluster.StartAllAsync();
            await objects.ReadAllAsync([cluster.Client()]);
            Assert.Equal(objects.Count, (await cluster.Client().ListObjectsAsync(ObjectSet.Bucket)).S3Objects.Count);
            await objects.PutAsync(cluster.Client(), objects.Count);
        });

    private static Task<PutObjectResponse> PutAsync(AmazonS3Client s3, string key) => s3.PutObjectAsync(
        new PutObjectRequest { BucketName = ObjectSet.Bucket, Key = key, InputStream = new MemoryStream(Noise.Bytes(100_000)) });
}
