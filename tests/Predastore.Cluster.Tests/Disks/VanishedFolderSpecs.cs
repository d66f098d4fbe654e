using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>Folders that go away under a running node, whose open files go on taking writes.</summary>
public sealed class VanishedFolderSpecs(ITestOutputHelper output)
{
    private const string Vanished = "s3d: node 1 failed: the metadata directory disappeared";

    [Fact]
    public Task Vanished_disk_should_fail_take_no_write_and_serve_again_when_it_is_back()
        => DiskCluster.RunAsync(DiskCluster.Shape(1) with { HasMetrics = true }, output, async cluster =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            AmazonS3Client once = cluster.OnceClient();
            string folder = cluster.Files.StorageFolder(1);
            Directory.Move(folder, folder + ".away");
            Directory.CreateDirectory(folder);

            AmazonS3Exception refused = await Assert.ThrowsAsync<AmazonS3Exception>(() => objects.PutAsync(once, objects.Count));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
            Directory.Delete(folder, recursive: true);
            await Wait.UntilAsync(() => cluster.WarnsAsync("disappeared"), DiskCluster.Limit, "a warning");
            ClusterStatus status = await cluster.StatusAsync();
            Assert.Equal((ClusterHealth.Down, "fenced"), (status.Health, status.Storages[0].State));
            Assert.Equal(objects.Count, (await cluster.CensusAsync()).Unreachable);
            Assert.Matches(
                @"predastore_disk_state\{[^}]*state=""failed""[^}]*\} 1\b",
                await cluster.MetricsAsync());

            Directory.Move(folder + ".away", folder);
            await cluster.WaitForStateAsync(1, "ok");
            await objects.ReadAllAsync([cluster.Client()]);
            await objects.PutAsync(cluster.Client(), objects.Count);
        });

    [Fact]
    public Task Node_should_acknowledge_nothing_and_end_when_its_metadata_vanishes()
        => DiskCluster.RunAsync(DiskCluster.Shape(1), output, async cluster =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            AmazonS3Client once = cluster.OnceClient();
            string folder = cluster.Files.DbFolder(1);
            Directory.Move(folder, folder + ".away");

            using var ended = new CancellationTokenSource();
            Task put = once.PutBucketAsync("late", ended.Token);
            await Wait.UntilAsync(
                () => put.IsCompletedSuccessfully || cluster.HasLogged(1, Vanished),
                DiskCluster.Limit, "an end");
            await ended.CancelAsync();
            Assert.False(put.IsCompletedSuccessfully, "a change was acknowledged into a folder that is gone");

            // The orderly stop would wait for the request.
            await cluster.KillAsync(1);
            Assert.False(Directory.Exists(folder));
            Directory.Move(folder + ".away", folder);
            await cluster.StartAllAsync();
            await objects.ReadAllAsync([cluster.Client()]);
        });
}
