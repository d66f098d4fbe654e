using System.Text.Json;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Http.Admin.Replication;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>One of two clusters, with its clients and its administrator.</summary>
internal sealed class Site(ServerHosts cluster) : IDisposable
{
    /// <summary>SITES_MINUTES: the longest wait.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(TestVariables.Number("SITES_MINUTES", 3));

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public ServerHosts Cluster => cluster;

    public AmazonS3Client S3 { get; } = cluster.Client();

    public LeanClient Lean { get; } = new(cluster);

    /// <summary>What the other site is told.</summary>
    public string Address => cluster.Url(1);

    /// <summary>Runs <c>s3d admin</c> with words that have no spaces of their own. It has to succeed.</summary>
    public Task<string> AdminAsync(string words, params string[] more)
        => cluster.Admin.AdminAsync([.. words.Split(' '), .. more]);

    public Task<CommandResult> TryAsync(string words, params string[] more)
        => cluster.Admin.TryAdminAsync([.. words.Split(' '), .. more]);

    public async Task<JsonNode> JsonAsync(string words) => JsonNode.Parse(await AdminAsync(words, "--json"))!;

    public async Task BucketAsync(string name, bool versioned = true)
    {
        await S3.PutBucketAsync(name);
        if (versioned)
            await S3.VersioningAsync(name, VersionStatus.Enabled);
    }

    /// <summary>Makes a user with one statement that allows something, and returns his key.</summary>
    public async Task<(string Id, string Secret)> UserAsync(string name, string actions, string resource)
    {
        await cluster.Admin.IdentityAsync("CreateUser", ("UserName", name));
        string list = string.Join(", ", actions.Split(' ').Select(action => $"\"{action}\""));
        await cluster.Admin.IdentityAsync(
            "PutUserPolicy", ("UserName", name), ("PolicyName", "only"),
            ("PolicyDocument", $$"""
                {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": [{{list}}], "Resource": "{{resource}}"}]}
                """));
        JsonNode key = (await cluster.Admin.IdentityAsync("CreateAccessKey", ("UserName", name)))["AccessKey"]!;
        return ((string)key["AccessKeyId"]!, (string)key["SecretAccessKey"]!);
    }

    /// <summary>Starts to migrate a bucket from the other site, which becomes the remote "old".</summary>
    public async Task MigrateAsync(Site source, string bucket)
    {
        await File.WriteAllTextAsync(cluster.Files["old.secret"], ClusterFolder.SecretAccessKey);
        await AdminAsync($"remote set --name old --address {source.Address} --key-id {ClusterFolder.AccessKeyId} "
            + $"--region {ClusterFolder.Region} --secret-file {cluster.Files["old.secret"]} --ca {source.Cluster.Files.CaFile}");
        await AdminAsync($"migrate start --remote old --bucket {bucket} --no-users");
    }

    public async Task VerifyAsync()
        => Assert.Matches(@"\s0\s+resent,\s+0\s+differences", await AdminAsync("replication verify --deep --wait"));

    public async Task<IReadOnlyList<OutgoingReplication>> OutgoingAsync()
        => JsonSerializer.Deserialize(await AdminAsync("replication status --json"), ReplicationActions.Status.Answer)!.Outgoing;

    /// <summary>Waits until the status says that all has arrived that was acknowledged until now.</summary>
    public Task DrainAsync()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return WaitAsync("replication status", json => json["outgoing"]!.AsArray() is { Count: > 0 } all
            && all.All(one => (long)one!["waiting"]! == 0 && (DateTimeOffset?)one["completeUntil"] >= now));
    }

    /// <summary>Waits until the response of a command is as wanted, also while nodes are offline.</summary>
    public async Task<JsonNode> WaitAsync(string words, Func<JsonNode, bool> wanted)
    {
        CommandResult? last = null;
        JsonNode? json = null;
        await Poll.UntilAsync(
            async () => (last = await TryAsync(words, "--json")) is { ExitCode: 0, Output: var output }
                && (json = JsonNode.Parse(output)) is not null && wanted(json),
            Limit, () => $"'{words}' is as wanted:\n{last}", PollInterval);
        return json!;
    }

    public Task KillAsync() => cluster.KillAllAsync();

    public Task StartAsync() => cluster.StartAllAsync();

    /// <summary>The versions and markers of a bucket, as <c>key id</c>.</summary>
    public async Task<Dictionary<string, S3ObjectVersion>> VersionsAsync(string bucket)
        => (await StoreComparison.ListAsync(S3, bucket)).ToDictionary(one => $"{one.Key} {one.VersionId}");

    public void Dispose()
    {
        Lean.Dispose();
        cluster.Dispose();
    }
}
