using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>Older metadata, whether put in place by mistake or restored, deletes nothing by itself.</summary>
public sealed class QuietRestoreSpecs
{
    private const string Orphans = "search for orphans";

    [Fact]
    public Task Server_should_refuse_older_metadata_and_keep_the_newer_objects() => RollBackAsync(1);

    [Fact]
    public Task Server_should_survive_the_restore_of_the_wrong_backup() => RestoreTwiceAsync(1);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Cluster_should_refuse_older_metadata_and_keep_the_newer_objects()
    {
        return RollBackAsync(3);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Cluster_should_survive_the_restore_of_the_wrong_backup()
    {
        return RestoreTwiceAsync(3);
    }

    private static async Task RollBackAsync(int nodes)
    {
        using StoreUnderTest store = await StoreUnderTest.StartNewAsync(nodes);
        await store.S3.PutBucketAsync(StoreUnderTest.Bucket);
        await store.StopAsync();
        store.SaveMetadata("monday");
        await store.StartAsync();
        await store.PutAsync("friday");
        await store.StopAsync();
        store.SaveMetadata("friday");
        store.PutMetadataBack("monday");

        // A service manager starts it again.
        for (int start = 0; start < 2; start++)
        {
            store.Launch();
            await StoreUnderTest.WaitAsync(() => Task.FromResult(store.Processes.Any(Refuses)), "a refused start");
            await store.StopAsync();
        }

        await store.StartAsync("--accept-older-metadata");
        Assert.Contains("has seen changes that the metadata lacks", await store.AdminAsync("recovery status"));
        await store.PutAsync("astray");
        await store.LetRunAsync(Orphans);
        await store.StopAsync();

        store.PutMetadataBack("friday");
        await store.StartAsync();
        Assert.True(await store.HasAsync("friday"));
        Assert.Contains("release-shards", await store.AdminAsync("recovery status"));

        static bool Refuses(S3dProcess node)
            => node is { HasExited: true, ExitCode: not 0 } && node.Tail.Contains("the metadata is an older copy");
    }

    private static async Task RestoreTwiceAsync(int nodes)
    {
        using StoreUnderTest store = await StoreUnderTest.StartNewAsync(nodes);
        await store.S3.PutBucketAsync(StoreUnderTest.Bucket);
        await store.AdminAsync("rewind set --default --keep 0 --yes");
        await store.PutAsync("monday");
        await store.AdminAsync($"backup --out {store["monday"]} --metadata-only");
        await store.PutAsync("friday");
        await store.AdminAsync($"backup --out {store["friday"]} --metadata-only");

        await store.RestoreAsync("monday");
        await store.PutAsync("astray");
        await store.S3.DeleteObjectAsync(StoreUnderTest.Bucket, "monday");
        await store.LetRunAsync(Orphans);

        await store.RestoreAsync("friday");
        await store.ExpireAsync(1);
        await store.LetRunAsync("walk of the lifecycle rules");
        await store.LetRunAsync(Orphans);
        Assert.Equal((true, true), (await store.HasAsync("monday"), await store.HasAsync("friday")));
        Assert.Contains($"in these buckets: {StoreUnderTest.Bucket}", await store.AdminAsync("recovery status"));

        Assert.NotEqual(0, (await store.TryAsync("admin", "recovery", "release-shards")).ExitCode);
        Assert.Equal(1, (await store.TryAsync("admin", "census")).ExitCode);
        await store.AdminAsync("recovery release-shards --yes");
        await StoreUnderTest.WaitAsync(async () => (await store.TryAsync("admin", "census")).ExitCode == 0, "no orphan is left");
        Assert.Contains("Nothing is paused", await store.AdminAsync("recovery resume"));
        await StoreUnderTest.WaitAsync(async () => !await store.HasAsync("friday"), "lifecycle runs again");
        string audit = await store.AdminAsync("audit --json");
        Assert.Contains("admin recovery/resume", audit);
        Assert.Contains("admin recovery/release-shards", audit);
    }
}
