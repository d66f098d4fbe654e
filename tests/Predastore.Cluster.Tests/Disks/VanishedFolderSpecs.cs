using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Host.Config;
using Predastore.Host.Monitoring;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>Folders that go away under a running node, whose open files go on taking writes.</summary>
public sealed class VanishedFolderSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task Vanished_disk_should_fail_take_no_write_and_serve_again_when_it_is_back()
    {
        await using S3Cluster cluster = await S3Cluster.CreateAsync(DiskCluster.Shape(1) with { MoreToml = "[metrics]" }, output);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            AmazonS3Client once = cluster.Client(1, config => config.MaxErrorRetry = 0);
            string folder = cluster.Files.StorageFolder(1);
            Directory.Move(folder, folder + ".away");
            Directory.CreateDirectory(folder);

            AmazonS3Exception refused = await Assert.ThrowsAsync<AmazonS3Exception>(() => objects.PutAsync(once, objects.Count));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
            Directory.Delete(folder, recursive: true);
            await S3Cluster.WaitUntilAsync(
                async () => (await cluster.StatusAsync()).Warnings.Any(line => line.Contains("has vanished", StringComparison.Ordinal)),
                DiskCluster.Limit, "a warning");
            ClusterStatus status = await cluster.StatusAsync();
            Assert.Equal((ClusterHealth.Down, "fenced"), (status.Health, status.Storages[0].State));
            Assert.Equal(objects.Count, (await cluster.CensusAsync()).Unreachable);
            using var http = new HttpClient();
            Assert.Matches(
                @"predastore_disk_state\{[^}]*state=""failed""[^}]*\} 1\b",
                await http.GetStringAsync(MetricsAddress.Pages(ClusterFile.Load(cluster.Files.ConfigFile), _ => null).Single()));

            Directory.Move(folder + ".away", folder);
            await cluster.WaitForStateAsync(1, "ok");
            await objects.ReadAllAsync([cluster.Client()]);
            await objects.PutAsync(cluster.Client(), objects.Count);
        });
    }

    [Fact]
    public async Task Node_should_acknowledge_nothing_and_end_when_its_metadata_vanishes()
    {
        await using S3Cluster cluster = await S3Cluster.CreateAsync(DiskCluster.Shape(3), output);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            AmazonS3Client once = cluster.Client(1, config => config.MaxErrorRetry = 0);
            string folder = cluster.Files.DbFolder(1);
            Directory.Move(folder, folder + ".away");

            using var ended = new CancellationTokenSource();
            Task put = once.PutBucketAsync("late", ended.Token);
            Task<string> failure = cluster.FailureAsync();
            await Task.WhenAny(put, failure);
            Assert.False(put.IsCompletedSuccessfully, "a change was acknowledged into a folder that is gone");
            Assert.Contains("the metadata folder has vanished", await failure, StringComparison.Ordinal);
            await ended.CancelAsync();

            Assert.False(Directory.Exists(folder));
            Directory.Move(folder + ".away", folder);
            await cluster.StartReadyAsync();
            await objects.ReadAllAsync([cluster.Client()]);
        });
    }
}
