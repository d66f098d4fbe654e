using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Scenarios;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Folders that released programs left behind, opened by this one. They stay for ever.</summary>
public sealed class GoldenClusterSpecs(ITestOutputHelper output)
{
    private static readonly TimeSpan HealLimit = TimeSpan.FromSeconds(120);

    private static string Folder => Path.Combine(AppContext.BaseDirectory, "golden");

    public static TheoryData<string> Releases => [.. ReleasedFormatSpecs.Archives.Select(commit => $"{commit}.tar.br")];

    public static TheoryData<string> All => [.. new DirectoryInfo(Folder).GetFiles("*.tar.br").Select(file => file.Name)];

    [Theory]
    [MemberData(nameof(Releases))]
    public Task Cluster_of_a_released_program_should_open_and_read_the_same(string release)
        => OpenAsync(release, isThorough: false);

    [Theory]
    [MemberData(nameof(All))]
    [Trait("Tier", "Long")]
    public Task Every_stored_cluster_should_have_equal_replicas_and_change_its_erasure_code(string archive)
        => OpenAsync(archive, isThorough: true);

    private async Task OpenAsync(string release, bool isThorough)
    {
        // The open upload in these folders gets older every day.
        const string Hocon = "predastore.maintenance { abort-uploads-after = 10000d, orphan-interval-moved = 1s }";
        using ServerHosts cluster = await ServerHosts.CreateAsync(ClusterShape.ThreeOfFile with { Hocon = Hocon }, output);
        await cluster.RunAsync(async () =>
        {
            IReadOnlyList<string> expected = GoldenCluster.Unpack(Path.Combine(Folder, release), cluster);
            await cluster.StartAllAsync();
            foreach (int node in cluster.Nodes)
                Assert.Equal(expected, await ClusterPicture.TakeAsync(cluster.Client(node)));
            if (GoldenLevelTwo.IsIn(expected))
                await GoldenLevelTwo.CheckAsync(cluster);
            if (GoldenLevelThree.IsIn(expected))
                await GoldenLevelThree.CheckAsync(cluster);

            // It goes on with what was under way: an open upload ends, shards that a dead node missed are rebuilt, garbage goes.
            AmazonS3Client s3 = cluster.Client(2);
            MultipartUpload upload = Assert.Single((await s3.ListMultipartUploadsAsync(new ListMultipartUploadsRequest { BucketName = "parts" })).MultipartUploads);
            PartDetail part = (await s3.ListPartsAsync("parts", upload.Key, upload.UploadId)).Parts[^1];
            await s3.CompleteMultipartUploadAsync(new CompleteMultipartUploadRequest
            {
                BucketName = "parts", Key = upload.Key, UploadId = upload.UploadId, PartETags = [new PartETag(part.PartNumber!.Value, part.ETag)],
            });
            using (GetObjectResponse got = await s3.GetObjectAsync("parts", upload.Key))
                Assert.Equal(part.Size, got.ContentLength);
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = "plain", Key = "new", InputStream = new MemoryStream(new byte[100_000]) });
            await cluster.WaitExactAsync(HealLimit, census => census is { HealBacklog: 0, GarbageBacklog: 0, Narrow: 0 });

            // After the upgrade the old data gets its usage rows, without anybody asking.
            var admin = new ClusterAdmin(cluster);
            await admin.FinishUpgradeAsync();
            if (!GoldenLevelThree.IsIn(expected))
                Assert.Contains("admin upgrade/finish", await cluster.Admin.AdminAsync("audit", "--json"),
                    StringComparison.Ordinal);
            output.WriteLine($"{Assert.Single((await admin.CheckUsageAsync()).Accounts)}");
            if (isThorough)
                await Holds.DivergedReplicaSpecs.RequireAgreementAsync(cluster);
            if (isThorough || !GoldenLevelThree.IsIn(expected))
                await ChangeCodeAsync(cluster);
        });
    }

    // Copies on all three hosts: then one of them has every byte.
    private static async Task ChangeCodeAsync(ServerHosts cluster)
    {
        IReadOnlyList<string> before = await ClusterPicture.TakeAsync(cluster.Client(1));
        await cluster.Admin.AdminAsync("code", "set", "--data", "1", "--parity", "2", "--fewer");
        await cluster.StatusAsync(1, status => status is { Redundancy.Levels: [{ Hosts: 2 }], Maintenance.Work: [] }, HealLimit);
        Assert.Equal(before, await ClusterPicture.TakeAsync(cluster.Client(3)));
    }

    /// <summary>Makes the file of the program that the tests run; <c>scripts/golden.sh</c> does it once for each release.</summary>
    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Folders_of_a_release_should_be_packed()
    {
        string? path = Environment.GetEnvironmentVariable("GOLDEN_CLUSTER");
        Skip.If(string.IsNullOrEmpty(path), "scripts/golden.sh runs it for a release");
        await ServerHosts.RunAsync(ClusterShape.ThreeOfFile, output, async cluster =>
        {
            uint? level = (await cluster.StatusAsync()).Nodes[0].LevelMax;
            if (level >= 2)
                await GoldenLevelTwo.FillAsync(cluster);
            if (level >= 3)
                await GoldenLevelThree.FillAsync(cluster);
            await GoldenWorkload.FillAsync(cluster);
            IReadOnlyList<string> picture = await ClusterPicture.TakeAsync(cluster.Client(1));
            await cluster.StopAsync(1, 2);
            GoldenCluster.Pack(cluster, picture, path!);
            output.WriteLine($"{new FileInfo(path!).Length} bytes, {picture.Count} lines");

            // What node 1 committed is a golden log, too.
            if (Environment.GetEnvironmentVariable("GOLDEN_REPLICA") is { Length: > 0 } replica)
                Testing.Disk.TemporaryFolder.Copy(cluster.Files.DbFolder(1), replica);
        });
    }
}
