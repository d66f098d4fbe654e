using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary><c>s3d admin census</c> against real processes: it must see what is there, and what is not.</summary>
public sealed class CensusSpecs(ITestOutputHelper output)
    : ClusterSpecs(output, ClusterShape.Three with { Hocon = "predastore.maintenance.census-step-rows = 4" })
{
    private const int Objects = 12;

    [Fact]
    public Task Census_should_count_shards_against_rows() => Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = Cluster.Client(1);
        await Cluster.Admin.SetRewindAsync(keepSeconds: 0);
        await s3.PutBucketAsync("census");
        foreach (int i in Enumerable.Range(0, Objects))
            await s3.PutObjectAsync(
                new() { BucketName = "census", Key = $"{i}", InputStream = new MemoryStream(Noise.Bytes(150_000 + i)) });

        using (HttpResponseMessage anonymous = await Cluster.Http().GetAsync("/_/admin/census"))
            Assert.Equal(System.Net.HttpStatusCode.Forbidden, anonymous.StatusCode);

        // A write that found a node not joined yet is narrow until it is rewritten.
        CensusResult whole = await Cluster.CensusAsync();
        await Wait.UntilAsync(
            async () => (whole = await Cluster.CensusAsync()) is { Exact: true, Named: 3 * Objects }
                && whole.Disks.Sum(disk => disk.Listed) == 3 * Objects,
            TimeSpan.FromSeconds(60), "full width");
        Assert.Equal((Objects, 3 * Objects), (whole.Rows, whole.Present));
        Assert.DoesNotContain(Cluster.Nodes, node => Cluster.HasLogged(node, "so the partition is repeated"));

        await Cluster.KillAsync(3);
        CensusResult without = await Cluster.CensusAsync();
        Assert.Equal((2 * Objects, Objects), (without.Present, without.Unreachable));
        Assert.False(without.Complete);
        CommandResult shown = await Cluster.TryAsync(2, "admin", "census");
        Assert.Equal(1, shown.ExitCode);
        Assert.StartsWith("NOT COMPLETE", shown.Output);

        await Cluster.StartAllAsync();
        await Wait.UntilAsync(async () => (await Cluster.CensusAsync()).Exact, TimeSpan.FromSeconds(30), "a census without gaps");
        foreach (int i in Enumerable.Range(0, Objects))
            await s3.DeleteObjectAsync("census", $"{i}");
        await Wait.UntilAsync(
            async () => await Cluster.CensusAsync() is { Rows: 0, Exact: true } left && left.Disks.All(disk => disk.Listed == 0),
            TimeSpan.FromSeconds(60), "empty disks after everything was deleted");
    });
}
