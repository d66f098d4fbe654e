using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Harness.ClusterShape;

namespace Predastore.Cluster.Tests.RewindInterop;

/// <summary>Rewind at both ends of a standby pair, of bucket replication, and of a migration.</summary>
public sealed class HistoryTransferSpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos", Undelete = $"rewind restore --bucket {Bucket} --deleted --yes";

    [Fact]
    public Task Restore_should_be_replicated_and_work_after_a_migration() => TwoSites.RunAsync(One, output, async sites =>
    {
        await EnableAsync(sites);
        await Task.WhenAll(ReplicateAsync(sites), MigrateAsync(sites.There, sites.Here));
    });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Standby_should_follow_an_undelete_and_restore_after_a_failover()
    {
        return TwoSites.RunAsync(One, output, FailOverAsync);
    }

    private static async Task EnableAsync(TwoSites sites)
    {
        foreach (Site site in (Site[])[sites.Here, sites.There])
            await site.AdminAsync("rewind set --default --keep 2d");
    }

    private static async Task ReplicateAsync(TwoSites sites)
    {
        (Site source, Site target) = (sites.Here, sites.There);
        await sites.LinkAsync(Bucket);
        string[] objects = await MixedObjects.WriteAsync(source.S3, Bucket);
        await source.DrainAsync();
        DateTimeOffset at = await MixedObjects.NextSecondAsync();
        await MixedObjects.EraseAsync(source.S3, Bucket);
        await source.S3.WriteAsync(Bucket, "plain/parts", "a mistake");
        await source.DrainAsync();
        Assert.Single(await target.VersionsAsync(Bucket));

        await source.AdminAsync($"rewind restore --bucket {Bucket} --at {at:s}Z --yes");
        await source.DrainAsync();

        await source.VerifyAsync();
        Assert.Equal(objects, await MixedObjects.ReadAsync(target.S3, Bucket));
        Assert.Equal(objects, await MixedObjects.ReadAsync(target.S3, MixedObjects.AliasOf(Bucket, at)));
    }

    private static async Task MigrateAsync(Site source, Site target)
    {
        const string Name = "migrated";
        string body = new('x', 100_000);
        await Task.WhenAll(source.BucketAsync(Name), target.BucketAsync(Name));
        string id = (await source.S3.WriteAsync(Name, "imported", body)).VersionId;
        await target.S3.WriteAsync(Name, "earlier", body);
        await MixedObjects.EraseAsync(target.S3, Name);
        await target.MigrateAsync(source, Name);
        await target.AdminAsync("migrate cutover --remote old");
        string later = (await target.S3.WriteAsync(Name, "later", body)).VersionId;
        DateTimeOffset during = await MixedObjects.NextSecondAsync();
        await target.S3.DeleteObjectAsync(Name, "later", later);
        await target.AdminAsync("migrate finish --remote old --wait");

        foreach (string key in (string[])["imported", "later"])
            Assert.Equal(body, await target.S3.TextAsync(MixedObjects.AliasOf(Name, during), key));
        await MixedObjects.EraseAsync(target.S3, Name);
        await target.S3.DeleteBucketAsync(Name);
        await target.AdminAsync($"rewind restore --bucket {Name} --deleted --yes");
        Assert.Equal((body, body), (await target.S3.TextAsync(Name, "imported", id), await target.S3.TextAsync(Name, "earlier")));
    }

    private static async Task FailOverAsync(TwoSites sites)
    {
        (Site primary, Site standby) = (sites.Here, sites.There);
        await EnableAsync(sites);
        await sites.JoinAsync();
        await primary.BucketAsync(Bucket, versioned: false);
        string[] objects = await MixedObjects.WriteAsync(primary.S3, Bucket);
        await DeleteAsync(Bucket);
        await primary.AdminAsync($"{Undelete} --to renamed");
        await TwoSites.CaughtUpAsync(standby);
        await primary.VerifyAsync();
        Assert.Equal(objects, await MixedObjects.ReadAsync(standby.S3, "renamed"));

        await DeleteAsync("renamed");
        await primary.KillAsync();
        await standby.AdminAsync("site failover --yes");
        await standby.AdminAsync(Undelete);
        Assert.Equal(objects, await MixedObjects.ReadAsync(standby.S3, Bucket));

        async Task DeleteAsync(string bucket)
        {
            await TwoSites.CaughtUpAsync(standby);
            await MixedObjects.EraseAsync(primary.S3, bucket);
            await primary.S3.DeleteBucketAsync(bucket);
            await TwoSites.CaughtUpAsync(standby);
        }
    }
}
