using System.Diagnostics;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>
/// Replication after changes at the target. SITES_VERSIONS and SITES_PLANTED are the sizes.
/// </summary>
[Collection(Alone.Name)]
public sealed class ReplicationTroubleSpecs(ITestOutputHelper output)
{
    private const string Bucket = "linked";

    private readonly int _seed = new ChaosOptions().Seed;

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Verify_should_find_each_planted_difference_and_no_other() => TwoSites.RunAsync(output, async sites =>
    {
        (Site here, Site there) = (sites.Here, sites.There);
        (int versions, int count) = (TestVariables.Number("SITES_VERSIONS", 2000), TestVariables.Number("SITES_PLANTED", 100));
        await sites.LinkAsync(Bucket);
        await Writers.FillAsync(here, Bucket, versions, keys: versions / 2);
        await here.DrainAsync();
        Assert.Empty(await VerifyAsync(here, exitCode: 0));

        // The target tells nothing of what its own clients have written. So an extra version is one whose deletion was not sent.
        await there.S3.WriteAsync(Bucket, "of its own", "not told");
        await here.AdminAsync("remote set --name dr --deletes false");
        var random = new Random(_seed);
        List<string> planted = [];
        foreach (S3ObjectVersion one in (await here.VersionsAsync(Bucket)).Values.OrderBy(_ => random.Next()).Take(count))
            planted.Add(await PlantAsync(here, there, one, planted.Count % 3));
        long started = Stopwatch.GetTimestamp();
        string[] found = await VerifyAsync(here, exitCode: 1);
        sites.Say($"verify: seed {_seed}. It found {found.Intersect(planted).Count()} of {planted.Count} planted differences and "
            + $"{found.Except(planted).Count()} others among {versions} versions, in "
            + $"{Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        Assert.Equal(planted.Order(), found.Order());

        // What was missing is back, and nothing was taken from the target.
        await here.DrainAsync();
        Assert.Equal(
            planted.Where(one => !one.StartsWith("missing", StringComparison.Ordinal)).Order(),
            (await VerifyAsync(here, exitCode: 1, "--deep")).Order());

        // A repair restores the tags, and its second comparison finds only what the source has deleted.
        Assert.Equal(
            planted.Where(one => one.StartsWith("extra", StringComparison.Ordinal)).Order(),
            (await VerifyAsync(here, exitCode: 0, "--repair")).Order());
    });

    // Returns the finding that it must cause.
    private static async Task<string> PlantAsync(Site source, Site target, S3ObjectVersion one, int kind)
    {
        switch (kind)
        {
            case 0:
                await source.S3.DeleteObjectAsync(Bucket, one.Key, one.VersionId);
                return $"extra {one.Key} {one.VersionId}";
            case 1:
                await target.S3.PutObjectTaggingAsync(new()
                {
                    BucketName = Bucket,
                    Key = one.Key,
                    VersionId = one.VersionId,
                    Tagging = new() { TagSet = [new Tag { Key = "planted", Value = "yes" }] },
                });
                return $"changed {one.Key} {one.VersionId}";
            default:
                await target.S3.DeleteObjectAsync(Bucket, one.Key, one.VersionId);
                return $"missing {one.Key} {one.VersionId}";
        }
    }

    private static async Task<string[]> VerifyAsync(Site source, int exitCode, params string[] more)
    {
        CommandResult result = await source.TryAsync("replication verify --wait", more);
        Assert.True(result.ExitCode == exitCode, $"{result}");
        return [.. (await source.JsonAsync("replication findings"))["findings"]!.AsArray()
            .Select(one => $"{one!["kind"]} {one["key"]} {one["versionId"]}")];
    }
}
