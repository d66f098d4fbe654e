using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>A real MinIO with two pools, of which one loses its read quorum. MinIO then still lists without an error.</summary>
public sealed class OfflinePoolSpecs
{
    private const string Bucket = "photos";

    [SkippableFact]
    public async Task Source_with_an_offline_pool_should_stop_the_cutover_and_prove_no_key_absent()
    {
        using var server = new OneServer();
        using OtherStore minio = await OtherStore.MinioAsync(server["d{1...4}"], secondPool: server["d{5...8}"]);
        using AmazonS3Client source = minio.Client();
        await source.PutBucketAsync(Bucket);
        await server.StartAsync(server["data"]);
        using AmazonS3Client s3 = server.Client();
        await server.AddRemoteAsync("old", minio.Url, minio.KeyId, minio.Secret);
        await server.TypeAsync("admin migrate start --remote old --no-users");

        // MinIO would format a missing directory again.
        foreach (string drive in (string[])[server["d5"], server["d6"], server["d7"]])
        {
            Directory.Move(drive, $"{drive}.offline");
            await File.WriteAllTextAsync(drive, "");
        }

        using HttpClient http = OneServer.Http();
        await Wait.UntilAsync(
            async () => !(await http.GetAsync(new Uri($"{minio.Url}/minio/health/cluster/read"))).IsSuccessStatusCode,
            OneServer.Limit, "MinIO has lost its read quorum");

        Assert.Contains("is unhealthy", await server.TypeAsync("admin migrate cutover --remote old", exit: 6));
        await server.TypeAsync("admin migrate cutover --remote old --force");
        var create = new PutObjectRequest { BucketName = Bucket, Key = "key", ContentBody = "new", IfNoneMatch = "*" };
        Task[] requests = [s3.GetObjectAsync(Bucket, "key"), s3.ListObjectsAsync(Bucket), s3.PutObjectAsync(create)];
        foreach (Task request in requests)
        {
            AmazonS3Exception error = await Assert.ThrowsAsync<AmazonS3Exception>(() => request);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, error.StatusCode);
        }
    }
}
