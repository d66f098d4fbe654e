using System.Text.Json.Nodes;
using Predastore.Cluster.Tests.Admission;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>The exit codes of a migration and of a comparison of replicas that leave a difference, on real servers.</summary>
public sealed class MismatchSpecs(ServerPair servers) : IClassFixture<ServerPair>
{
    private const string Bucket = "photos";

    [Fact]
    public async Task Finish_should_fail_until_a_mismatch_is_accepted_and_keep_the_object()
    {
        OneServer target = servers.Target;
        await servers.SourceS3.PutBucketAsync(Bucket);
        await SourceObjects.EachAsync(["kept", "deleted"], key => servers.SourceS3.WriteAsync(Bucket, key, key));
        await target.TypeAsync("admin move start --remote old --no-users --bucket photos");
        await target.TypeAsync("admin move cut --remote old");
        await Wait.UntilAsync(
            async () => JsonNode.Parse(await target.TypeAsync("admin move status --json"))!["buckets"]![0] is { } bucket
                && (long)bucket["versions"]! == 2 && (long)bucket["versionsLeft"]! == 0,
            OneServer.Limit, "both objects are copied");

        // The read reconciles the key. Otherwise a late scan after the cutover would rightly follow the deletion.
        Assert.Equal("deleted", await servers.TargetS3.TextAsync(Bucket, "deleted"));
        await servers.SourceS3.DeleteObjectAsync(Bucket, "deleted");

        string refused = await target.TypeAsync("admin move finish --remote old --wait", exit: 6);
        string accepted = await target.TypeAsync("admin move finish --remote old --wait --accept-mismatches");

        Assert.Contains("--accept-mismatches", refused);
        Assert.All((string[])[refused, accepted], report => Assert.Matches("(?s)Mismatches: 1.*photos/deleted", report));
        Assert.Equal("deleted", await servers.TargetS3.TextAsync(Bucket, "deleted"));
    }

    [Fact]
    public async Task Verify_should_fail_while_the_target_refuses_a_version()
    {
        const string bucket = "limited", verify = $"admin replication verify --bucket {bucket} --wait";
        await Task.WhenAll(servers.SourceS3.PutBucketAsync(bucket), servers.TargetS3.PutBucketAsync(bucket));
        await servers.Target.TypeAsync($"admin quota set --bucket {bucket} --objects 1");
        await RuleDraw.PutAsync(servers.SourceS3, bucket, bucket, new RuleDraw());
        await servers.SourceS3.WriteAsync(bucket, "taken", "text");
        await servers.WaitUntilCurrentAsync(bucket);
        await servers.Source.TypeAsync(verify);

        await servers.SourceS3.WriteAsync(bucket, "refused", "text");
        await servers.Source.WaitForAsync($"admin replication status --bucket {bucket} --json", "\"failing\"");

        Assert.Contains("quota", await servers.Source.TypeAsync(verify, exit: 1));
    }
}
