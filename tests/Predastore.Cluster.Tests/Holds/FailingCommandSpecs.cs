using Amazon.S3;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>A committed command that no replica can apply. A wrong row makes the upload of one key throw.</summary>
public sealed class FailingCommandSpecs(ITestOutputHelper output)
{
    private const string Bucket = "data", Failing = "failing", Code = "metadata-command-fails";

    [Fact]
    public Task Single_server_should_name_the_remedy_and_recover_everything_from_a_sound_copy()
        => ServerHosts.RunAsync(ClusterShape.One, output, async cluster =>
        {
            await FailAsync(cluster, keepsCopies: true);

            // A restart does not help, and must not hide the cause.
            await cluster.StopAsync(1);
            cluster.StartNode(1);
            await RequireProblemAsync(cluster);

            Assert.Matches("Recommended: [0-9a-f]{16}", await RecoverAsync(cluster, exit: 0));
            Assert.Equal(Failing, await cluster.Client().TextAsync(Bucket, Failing));
        });

    [Fact]
    public Task Single_server_should_recover_all_changes_before_a_command_that_fails_in_every_source()
        => ServerHosts.RunAsync(ClusterShape.One, output, async cluster =>
        {
            await FailAsync(cluster, keepsCopies: false);
            await RecoverAsync(cluster, exit: 1);
        });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Cluster_should_recover_all_changes_before_a_command_that_fails_in_every_source()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            await FailAsync(cluster, keepsCopies: false);
            await RecoverAsync(cluster, exit: 1);
        });
    }

    private static async Task FailAsync(ServerHosts cluster, bool keepsCopies)
    {
        cluster.Logs.Expect("Specified argument was out of the range");
        await cluster.Client().PutBucketAsync(Bucket);
        await PutAsync(cluster.Client(), "before");
        await UntilCopiedAsync();
        await cluster.StopAsync([.. cluster.Nodes]);
        foreach (int node in cluster.Nodes)
        {
            DivergedReplicaSpecs.Plant(cluster.Files.DbFolder(node), NullVersionOf, [0xFF]);

            // New copies get the wrong row too, so the command fails wherever it is applied, as it does with a bug.
            if (!keepsCopies && Directory.Exists(CopiesOf(node)))
                Directory.Delete(CopiesOf(node), recursive: true);
        }

        await cluster.StartAllAsync();
        await UntilCopiedAsync();
        using var cancel = new CancellationTokenSource();
        Task upload = PutAsync(cluster.OnceClient(), Failing, cancel.Token);
        await RequireProblemAsync(cluster);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => upload);

        string CopiesOf(int node) => Path.Combine(cluster.Files.StorageFolder(node), "metadata-copy");

        Task UntilCopiedAsync() => cluster.UntilAsync(
            () => cluster.Nodes.Select(CopiesOf).Where(Directory.Exists)
                .Any(copies => Directory.GetFiles(copies, "manifest", SearchOption.AllDirectories) is not []),
            "a metadata copy");

        static byte[] NullVersionOf(MetadataStore store)
            => KeySchema.NullVersion(store.Answer(new Query { GetBucket = new() { Name = Bucket } }).Bucket.Id, Failing);
    }

    private static async Task RequireProblemAsync(ServerHosts cluster)
    {
        ClusterStatus status = await cluster.StatusAsync(1, one => one.Problems is [{ Code: Code }, ..], OneServer.Limit);
        Assert.Equal(ClusterHealth.Down, status.Health);
        Assert.Contains("s3d recover", status.Problems![0].Message);
    }

    private static Task PutAsync(AmazonS3Client s3, string key, CancellationToken cancel = default)
        => s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, ContentBody = key }, cancel);

    private async Task<string> RecoverAsync(ServerHosts cluster, int exit)
    {
        output.WriteLine((await cluster.Admin.TryAsync(["status", .. cluster.Admin.Target])).Output);
        await cluster.StopAsync([.. cluster.Nodes]);
        Harness.CommandResult result = await cluster.Admin.TryAsync("recover", cluster.Files.Drive(1), "--yes");
        output.WriteLine(result.Output + result.Error);
        Assert.Equal(exit, result.ExitCode);
        Assert.Contains("cannot be applied", result.Output);

        await cluster.StartAllAsync();
        Assert.Equal("before", await cluster.Client().TextAsync(Bucket, "before"));
        await PutAsync(cluster.Client(), "after");
        return result.Output;
    }
}
