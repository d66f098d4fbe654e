using System.Text.Json.Nodes;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.RewindInterop;
using Predastore.Cluster.Tests.Sites;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Stores what feature level 4 added in a golden cluster, and checks that a later program still acts on it.</summary>
internal sealed class GoldenLevelFour(ServerHosts hosts) : IDisposable
{
    private const int Peer = 4;
    private const string Photos = "photos", Deleted = "deleted", Migrated = "migrated", Replicated = "replicated";

    // Too large to be stored in the metadata.
    private static readonly string Body = new('x', 5000);

    private readonly AmazonS3Client _s3 = hosts.Client(1);

    public async Task FillAsync()
    {
        await AdminAsync("rewind set --default --keep 365d");
        await FillHistoryAsync();
        hosts.Start(Peer, [hosts.Data(Peer)]);
        await hosts.ReadyAsync(Peer);
        using AmazonS3Client peer = hosts.Client(Peer);
        await MigrateAsync(peer);
        await ReplicateAsync(peer);
    }

    public async Task CheckAsync()
    {
        string alias = (await _s3.TextAsync(Photos, "alias"))!;
        Assert.Equal((Body, Body), (await _s3.TextAsync(alias, "overwritten"), await _s3.TextAsync(alias, "old name")));
        await AdminAsync($"rewind restore --bucket {Deleted} --deleted --yes");
        Assert.Equal("kept", Assert.Single(await StoreComparison.ListAsync(_s3, Deleted)).Key);
        Assert.Equal(Body, await _s3.TextAsync(Deleted, "kept"));

        CommandResult purge = await S3dProcess.RunAsync(
            ["admin", "rewind", "purge", "--bucket", Photos, "--yes", "--endpoint", hosts.Url(1)], hosts.Variables);
        Assert.NotEqual(0, purge.ExitCode);
        Assert.Contains("locked", purge.Error);
        Assert.Contains(Replicated, await AdminAsync("replication status --json"));
        Assert.Contains(Migrated, await AdminAsync("migrate status --json"));
    }

    public void Dispose() => _s3.Dispose();

    private async Task FillHistoryAsync()
    {
        await Task.WhenAll(_s3.PutBucketAsync(Photos), _s3.PutBucketAsync(Deleted));
        await SourceObjects.EachAsync(["overwritten", "old name", "restored"], key => _s3.WriteAsync(Photos, key, Body));
        DateTimeOffset at = await MixedObjects.NextSecondAsync();
        await _s3.WriteAsync(Photos, "alias", MixedObjects.AliasOf(Photos, at));
        await _s3.WriteAsync(Photos, "overwritten", "a mistake");
        await _s3.RenameObjectAsync(new() { BucketName = Photos, Key = "new name", RenameSource = "old%20name" });
        await _s3.DeleteObjectAsync(Photos, "restored");
        await AdminAsync($"rewind restore --bucket {Photos} --deleted --key restored --yes");
        await AdminAsync($"rewind restore --bucket {Photos} --at {at:s}Z --to clone --yes");
        await AdminAsync($"rewind set --bucket {Photos} --keep 365d --lock --yes");

        await SourceObjects.EachAsync(["kept", "purged"], key => _s3.WriteAsync(Deleted, key, Body));
        await MixedObjects.EraseAsync(_s3, Deleted);
        await AdminAsync($"rewind purge --bucket {Deleted} --key purged --yes");
        await _s3.DeleteBucketAsync(Deleted);
    }

    private async Task MigrateAsync(AmazonS3Client peer)
    {
        await peer.PutBucketAsync(Migrated);
        await peer.WriteAsync(Migrated, "key", Body);
        await File.WriteAllTextAsync(hosts.PathOf("password"), OneServer.Password);
        await AdminAsync(
            $"remote set --name old --address {hosts.Url(Peer)} --plain-http --key-id {OneServer.User}",
            "--secret-file", hosts.PathOf("password"));
        await AdminAsync($"migrate start --remote old --bucket {Migrated} --no-users");
        await AdminAsync("migrate cutover --remote old");
        await AdminAsync("migrate finish --remote old --wait");
    }

    private async Task ReplicateAsync(AmazonS3Client peer)
    {
        await Task.WhenAll(_s3.PutBucketAsync(Replicated), peer.PutBucketAsync(Replicated));
        string account = $"{JsonNode.Parse(await AdminAsync("rewind status --json"))!["buckets"]![0]!["account"]}";
        await hosts.ConnectAsync(1, Peer, ["--bucket", Replicated, "--deletes"], "--allow", $"{account}:*", "--deletes");
        await TwoSites.RuleAsync(_s3, Replicated);
        await AdminAsync($"replication share --bucket {Photos} --remote dr --target {Replicated}");
        await _s3.WriteAsync(Replicated, "key", Body);
        await Wait.UntilAsync(
            async () => (await _s3.GetObjectMetadataAsync(Replicated, "key")).ReplicationStatus == ReplicationStatus.Completed,
            Administrator.Limit, "the object is replicated");
    }

    private Task<string> AdminAsync(string words, params string[] more) => hosts.AdminAsync(1, [.. words.Split(' '), .. more]);
}
