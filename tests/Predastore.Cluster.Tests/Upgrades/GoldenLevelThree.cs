using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Events;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// Stores what feature level 3 brought in a golden cluster, and checks that a later program still acts on it. The open upload of
/// <see cref="GoldenWorkload"/> has its first headers. No session is kept, because none outlives 36 hours.
/// </summary>
internal static class GoldenLevelThree
{
    private const string Bucket = "third", Target = "like-minio", Provider = "login.example.com";

    public static async Task FillAsync(ServerHosts cluster)
    {
        AmazonS3Client s3 = cluster.Client();
        Administrator admin = cluster.Admin;
        await Wait.UntilAsync(
            async () => (await admin.TryAdminAsync("session", "end", "--root")).ExitCode == 0,
            Administrator.Limit, "feature level 3");
        await admin.AdminAsync(
            "provider", "add", "--url", $"https://{Provider}", "--client-id", "golden", "--ca", cluster.Files.CaFile);
        await s3.PutBucketAsync(Bucket);
        await s3.PutBucketVersioningAsync(
            new() { BucketName = Bucket, VersioningConfig = new() { Status = VersionStatus.Enabled, EnableMfaDelete = false } });

        // Nothing listens there, so the event stays in the outbox.
        var target = new EventTarget(Target, "webhook", $"http://{cluster.Address(1)}:1/") { MaxDays = 3650 };
        await new ClusterAdmin(cluster).SetAsync(new TargetChange(target, SkipTest: true));
        var rule = new QueueConfiguration { Queue = $"arn:minio:sqs::{Target}:webhook", Events = [EventType.ObjectCreatedAll] };
        await s3.PutBucketNotificationAsync(new() { BucketName = Bucket, QueueConfigurations = [rule] });
        await s3.PutObjectAsync(new() { BucketName = Bucket, Key = "key", ContentBody = "third" });
        await s3.PutObjectAclAsync(new() { BucketName = Bucket, Key = "key", ACL = S3CannedACL.PublicRead });
    }

    /// <summary>True if <see cref="FillAsync"/> filled the cluster of this picture.</summary>
    public static bool IsIn(IEnumerable<string> picture)
        => picture.Any(line => line.StartsWith($"bucket {Bucket}:", StringComparison.Ordinal));

    public static async Task CheckAsync(ServerHosts cluster)
    {
        Administrator admin = cluster.Admin;
        string audit = await admin.AdminAsync("audit", "--json", "--limit", "1000");
        foreach (string action in (string[])["EndSessions", "CreateOpenIDConnectProvider", "PutBucketVersioning", "PutObjectAcl"])
            Assert.Contains($"\"{action}\"", audit, StringComparison.Ordinal);
        Assert.False((await cluster.Client().GetBucketVersioningAsync(Bucket)).VersioningConfig.EnableMfaDelete);
        string arn = $"{(await cluster.Admin.IdentityAsync("ListOpenIDConnectProviders"))["OpenIDConnectProviderList"]![0]!["Arn"]}";
        Assert.Contains("CaList", await admin.AdminAsync("provider", "show", "--arn", arn, "--json"), StringComparison.Ordinal);

        // The test event of the rule waits too, until it has had its one try.
        Assert.Equal(1, (int)(await new ClusterAdmin(cluster).WaitForAsync(Target, status => status.Waiting < 2)).Waiting);
    }
}
