using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>A cluster loses every metadata directory and a data disk, and has no backup.</summary>
public sealed partial class ClusterFromDisksSpecs(ITestOutputHelper output)
{
    private const string Vault = "vault";

    private static readonly TimeSpan Promised = TimeSpan.FromSeconds(10), Limit = TimeSpan.FromMinutes(3);

    private readonly ObjectSet _objects = new(10, 100_000, isMixed: true);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Loaded_cluster_should_come_back_from_its_disks()
    {
        return LoseAndRestoreAsync(ClusterShape.ThreeOfFile, changes: false);
    }

    [Fact]
    public Task Cluster_should_come_back_after_a_change_of_erasure_code_and_master_key()
        => LoseAndRestoreAsync(ClusterShape.ThreeOfFile with { Data = 1 }, changes: true);

    [Fact]
    public Task Nodes_without_a_replica_should_hold_the_copies_for_one_without_disks()
        => ServerHosts.RunAsync(new(3, 1, 1) { HasFile = true, Replicas = 1, FirstStorageNode = 2 }, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            await WaitForCopiesAsync(cluster);
            await cluster.Client().PutBucketAsync(ObjectSet.Bucket);
            await _objects.PutAllAsync([cluster.Client()]);
            await cluster.StopAsync(3);
            await cluster.KillAsync(1, 2);
            Directory.Delete(cluster.Files.DbFolder(1), recursive: true);

            Assert.Contains("--dry-run for each node", (await admin.TryAsync(Restore(cluster, 1, "--accept-loss"))).Error);
            Assert.Contains("--copy DIRECTORY", (await admin.TryAsync(Restore(cluster, 3, "--accept-loss"))).Error);
            string copy = Assert.Single(Directory.GetDirectories(Path.Combine(cluster.Files.StorageFolder(3), "metadata-copy")));
            Assert.Contains("NOT checked", await admin.RunAsync(Restore(cluster, 1, "--accept-loss", "--copy", copy)));
            await cluster.StartAllAsync();
            await _objects.ReadAllAsync([cluster.Client(2)]);
        });

    private static string[] Restore(ServerHosts cluster, int node, params string[] more) =>
    [
        "restore", "--from-disks", "--config", cluster.Files.ConfigFile, "--node", $"{node}", "--base-path", cluster.Files.Path,
        "--encryption-key-file", cluster.Files.KeyFile, .. more,
    ];

    private static Task WaitForCopiesAsync(ServerHosts cluster) => Wait.UntilAsync(
        async () => (await cluster.TryStatusAsync())?.Nodes.SelectMany(node => node.Jobs ?? [])
            .Count(job => job.Progress?.StartsWith("up to date on disk", StringComparison.Ordinal) == true) == 2,
        Limit, "two nodes have a copy");

    private static async Task<BasicAWSCredentials> AddReaderAsync(ServerHosts cluster)
    {
        const string Policy =
            """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}""";
        await cluster.Admin.IdentityAsync("CreateUser", ("UserName", "ann"));
        await cluster.Admin.IdentityAsync(
            "PutUserPolicy", ("UserName", "ann"), ("PolicyName", "read"), ("PolicyDocument", Policy));
        JsonNode key = (await cluster.Admin.IdentityAsync("CreateAccessKey", ("UserName", "ann")))["AccessKey"]!;
        return new BasicAWSCredentials((string)key["AccessKeyId"]!, (string)key["SecretAccessKey"]!);
    }

    // Every other object is too large for its metadata record.
    private static string BodyOf(int number) => $"{number}".PadRight(number % 2 * 9000, 'x');

    // Kills all nodes under load, and returns the objects that were acknowledged long enough before.
    private static async Task<int[]> KillUnderLoadAsync(ServerHosts cluster)
    {
        ConcurrentQueue<(int Number, long At)> acknowledged = [];
        using var ending = new CancellationTokenSource();
        AmazonS3Client s3 = cluster.Client(3);
        Task load = Task.Run(async () =>
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            for (int number = 0; await pace.WaitForNextTickAsync(ending.Token); number++)
            {
                await s3.PutObjectAsync(
                    new() { BucketName = Vault, Key = $"{number}", ContentBody = BodyOf(number) }, ending.Token);
                acknowledged.Enqueue((number, Stopwatch.GetTimestamp()));
            }
        });
        await Wait.UntilAsync(() => load.IsCompleted || Due().Length >= 20, Limit, "the load has run");
        Assert.False(load.IsCompleted, load.Exception?.ToString());
        int[] due = Due();
        await cluster.KillAllAsync();
        await ending.CancelAsync();
        await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return due;

        int[] Due() => [.. acknowledged.Where(put => Stopwatch.GetElapsedTime(put.At) > Promised).Select(put => put.Number)];
    }

    [GeneratedRegex(@"entry (\d+)")]
    private static partial Regex Entry();

    private Task LoseAndRestoreAsync(ClusterShape shape, bool changes)
        => ServerHosts.RunAsync(shape, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            AmazonS3Client s3 = cluster.Client();
            await s3.PutBucketAsync(ObjectSet.Bucket);
            await _objects.PutAllAsync([s3]);
            BasicAWSCredentials reader = await AddReaderAsync(cluster);
            await s3.PutBucketAsync(new PutBucketRequest { BucketName = Vault, ObjectLockEnabledForBucket = true });
            await s3.PutBucketTaggingAsync(Vault, [new Tag { Key = "team", Value = "legal" }]);
            PutObjectResponse held = await s3.PutObjectAsync(
                new() { BucketName = Vault, Key = "held", ContentBody = "evidence", ObjectLockLegalHoldStatus = "ON" });
            await WaitForCopiesAsync(cluster);
            if (changes)
            {
                await admin.AdminAsync("code", "set", "--data", "2", "--parity", "1");
                await admin.ChangeMasterKeyAsync();
                await cluster.StatusAsync(1, status => status.Redundancy is { Irregular: 0 });
                await cluster.WaitExactAsync(Limit);
            }

            int[] due = await KillUnderLoadAsync(cluster);
            foreach (int node in cluster.Nodes)
                Directory.Delete(cluster.Files.DbFolder(node), recursive: true);
            Assert.Matches(Entry(), await admin.RunAsync(Restore(cluster, 1, "--list")));
            Directory.Delete(cluster.Files.StorageFolder(1), recursive: true);
            await RestoreNewestAsync(cluster, admin);

            s3 = cluster.Client();
            await _objects.ReadAllAsync([cluster.Client(3, credentials: reader)]);
            Assert.Equal("legal", Assert.Single((await s3.GetBucketTaggingAsync(new() { BucketName = Vault })).TagSet).Value);
            var refusal = await Assert.ThrowsAnyAsync<AmazonS3Exception>(
                () => s3.DeleteObjectAsync(Vault, "held", held.VersionId));
            Assert.Equal("AccessDenied", refusal.ErrorCode);
            foreach (int number in due)
            {
                Assert.Equal(BodyOf(number), await s3.TextAsync(Vault, $"{number}"));
            }

            await WaitForCopiesAsync(cluster);
        });

    // The steps that the command prints.
    private async Task RestoreNewestAsync(ServerHosts cluster, Administrator admin)
    {
        List<(long Entry, int Node)> copies = [];
        foreach (int node in cluster.Nodes)
        {
            copies.AddRange(Entry().Matches(await admin.RunAsync(Restore(cluster, node, "--list")))
                .Select(match => (long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture), node)));
        }

        int founder = copies.Max().Node;
        (int exitCode, string report, string error) = await admin.TryAsync(Restore(cluster, founder, "--accept-loss"));
        output.WriteLine(report + error);

        // The checkpoint of the disk may show that the writes of the last second are lost.
        Assert.Equal(report.Contains("Not recovered: later changes", StringComparison.Ordinal) ? 1 : 0, exitCode);
        Assert.Matches(@"recovered up to \S+ \S+ UTC", report);
        Assert.Contains("other nodes were NOT checked", report);
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node, node == founder ? [] : ["--new-replica"]);
        await cluster.WaitReadyAsync();
        foreach (int node in cluster.Nodes.Where(node => node != founder))
            await admin.AdminAsync("node", "replace", "--node", $"{node}");
    }
}
