using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Where damaged metadata cannot repair itself, the command in the message recovers the store as printed.</summary>
public sealed class MetadataDamageSpecs(ITestOutputHelper output)
{
    private const string Bucket = "kept", Recover = "'s3d recover ";

    private static readonly string Body = Noise.Text(50_000);

    [Fact]
    public async Task Sole_voter_should_exit_and_name_a_restore_that_works()
    {
        using var server = new OneServer();
        server.Logs.ExpectDiskErrors();
        string data = server["data"], db = server["data/_predastore/node-1/db"];
        await server.StartAsync(data);
        await WriteAsync(server.Client());
        await server.Process.TerminateAsync();

        File.WriteAllBytes(Path.Combine(db, "journal/synced"), new byte[1024]);
        await server.RunAsync(CommandIn(await RefusalAsync()));

        // A sound directory is accepted too, which is how an operator goes back to an older one.
        await server.RunAsync(["restore", "--from", db, "--server", data, "--replace-metadata", "--accept-loss"]);

        Directory.Delete(server["data/_predastore/disk/metadata-copy"], recursive: true);
        File.Delete(Path.Combine(db, "state/state-1/CURRENT"));
        string refusal = await RefusalAsync();
        Assert.Contains("Recommended: set-aside-", await server.RunAsync([.. CommandIn(refusal), "--dry-run"]));
        string said = await server.RunAsync([.. CommandIn(refusal), "--source", "replica"], exit: 1);
        output.WriteLine(said);
        Assert.Contains("reassembled from the intact table files", said);
        await server.StartAsync(data);
        await ReadAsync(server.Client());

        async Task<string> RefusalAsync()
        {
            server.Launch(data);
            await server.Process.WaitForExitAsync();
            output.WriteLine(server.Process.Tail);
            Assert.Equal(1, server.Process.ExitCode);
            return server.Process.Tail;
        }
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Cluster_whose_journals_are_all_damaged_should_name_a_restore_that_works()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            cluster.Logs.ExpectDiskErrors();
            await WriteAsync(cluster.Client());
            await cluster.KillAllAsync();
            foreach (int node in cluster.Nodes)
                File.Delete(Path.Combine(cluster.Files.DbFolder(node), "journal/CURRENT"));
            cluster.StartNode(1);
            string said = "";
            await Wait.UntilAsync(() => (said = cluster[1].Tail).Contains(Recover), OneServer.Limit, "the advice");
            await cluster.KillAsync(1);

            Administrator admin = cluster.Admin;
            CommandResult restore = await admin.TryAsync([.. CommandIn(said), "--source", "replica"]);
            Assert.Contains("changes may be missing", restore.Error);
            Assert.Equal(1, restore.ExitCode);
            await cluster.StartAllAsync();
            await ReadAsync(cluster.Client(3));
        });
    }

    private static string[] CommandIn(string message)
    {
        Assert.Contains(Recover, message);
        string command = message[message.LastIndexOf(Recover, StringComparison.Ordinal)..].Split('\'')[1];
        return [.. command.Split(' ')[1..], "--yes"];
    }

    private static async Task WriteAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(Bucket);
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = "key", ContentBody = Body });
    }

    private static async Task ReadAsync(AmazonS3Client s3) => Assert.Equal(Body, await s3.TextAsync(Bucket, "key"));
}
