using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>A backup from the middle of a migration is restored after the real MinIO was emptied.</summary>
public sealed class RestoredMigrationSpecs
{
    private const string Bucket = StoreUnderTest.Bucket;

    [SkippableFact]
    public Task Restored_server_should_not_follow_an_emptied_source() => RunAsync(1);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Restored_cluster_should_not_follow_an_emptied_source()
    {
        return RunAsync(3);
    }

    private static async Task RunAsync(int nodes)
    {
        using OtherStore minio = await OtherStore.MinioAsync(tls: false);
        using AmazonS3Client source = minio.Client();
        await source.PutBucketAsync(Bucket);
        await source.PutObjectAsync(new() { BucketName = Bucket, Key = "key", ContentBody = StoreUnderTest.BodyOf("key") });
        using StoreUnderTest store = await StoreUnderTest.StartNewAsync(nodes);
        Administrator.Replace(store["secret"], System.Text.Encoding.UTF8.GetBytes(minio.Secret));
        await store.AdminAsync(
            $"remote set --name old --address {minio.Url} --plain-http --key-id {minio.KeyId} --secret-file {store["secret"]}");
        await store.AdminAsync("move start --remote old --no-users");
        await StoreUnderTest.WaitAsync(
            async () => (await store.TryAsync("admin", "census")).Output.Contains(": 1 record"), "the object is copied");
        await store.AdminAsync($"backup --repository {store["repository"]}");
        await store.StopAsync();
        await source.DeleteObjectAsync(Bucket, "key");

        await store.RestoreAsync("repository");
        Assert.True(await store.HasAsync("key"));
        Assert.Single((await store.S3.ListObjectsV2Async(new() { BucketName = Bucket })).S3Objects);
        Assert.Contains("recovery resume", (await store.TryAsync("admin", "move", "cut", "--remote", "old")).Error);
        Assert.Contains("migrate cancel", (await store.TryAsync("admin", "recovery", "resume")).Error);
        await store.AdminAsync($"move cancel --remote old --bucket {Bucket}");
        await store.AdminAsync("recovery resume");
        await store.PutAsync("later");
        Assert.True(await store.HasAsync("key"));
    }
}
