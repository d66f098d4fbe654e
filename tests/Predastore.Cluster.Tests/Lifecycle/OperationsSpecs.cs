using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>What an administrator does to a cluster that serves: a new master key, a backup, and a new start of a group that lost its majority.</summary>
public sealed class OperationsSpecs(ITestOutputHelper output) : ClusterSpecs(output, ClusterShape.ThreeOfFile)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Master_key_should_change_and_the_metadata_begin_anew_from_one_replica() => Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = Cluster.Client();
        await s3.PutBucketAsync("kept");
        await PutAsync("before");

        // A new key, without a restart.
        string next = Cluster.Files["new.key"], file = Cluster.Files.KeyFile;
        await Cluster.RunAsync("keygen", "--out", next);
        byte[] old = File.ReadAllBytes(file), one = File.ReadAllBytes(next);
        File.WriteAllBytes(file, [.. old, .. one]);
        string id = (await Cluster.RunAsync("check", "--config", Cluster.Files.ConfigFile, "--encryption-key-file", next)).Split('(', ')')[^2];
        await Wait.UntilAsync(async () => (await AdminAsync("master-key", "use", "--key", id)).ExitCode == 0, Limit, "all nodes have both keys");
        await Cluster.StatusAsync(1, status => status.MasterKeys?.Keys.Any(key => key.State == "retired") == true, Limit);
        File.WriteAllBytes(file, one);

        string backup = Cluster.Files["backup"];
        Assert.Equal(0, (await AdminAsync("backup", "--out", backup)).ExitCode);
        await PutAsync("after");

        // Two replicas are enough for the answer, so node 3 may not have this write yet.
        ulong? committed = null;
        await Cluster.StatusAsync(1, status => (committed ??= status.Raft.CommitIndex) <= status.Nodes[2].Replica?.AppliedIndex, Limit);

        // From now on nobody has the old key. Two of three replicas are lost.
        await BeginAnewAsync(Cluster.Files.DbFolder(3));
        Assert.Equal("before", await Cluster.Client(2).TextAsync("kept", "before"));
        Assert.Equal("after", await Cluster.Client(2).TextAsync("kept", "after"));
        await PutAsync("again");
        Assert.Contains(Cluster.Files["node-9"], await Cluster.RunAsync("restore", "--from", backup, "--out", Cluster.Files["node-9"], "--node", "1", "--accept-loss"));
    });

    private async Task BeginAnewAsync(string source)
    {
        await Cluster.KillAllAsync();
        string made = Cluster.Files["made"];
        await Cluster.RunAsync("restore", "--from", source, "--out", made, "--node", "1", "--accept-loss");
        foreach (int node in Cluster.Nodes)
            Directory.Delete(Cluster.Files.DbFolder(node), recursive: true);
        Directory.Move(made, Cluster.Files.DbFolder(1));
        await Cluster.Admin.StartRestoredAsync("replica");
    }

    private Task PutAsync(string key) => Cluster.Client().PutObjectAsync(new PutObjectRequest { BucketName = "kept", Key = key, ContentBody = key });

    private Task<CommandResult> AdminAsync(params string[] verb) => Cluster.TryAsync(1, ["admin", .. verb]);
}
