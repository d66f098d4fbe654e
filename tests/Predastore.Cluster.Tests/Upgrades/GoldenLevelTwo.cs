using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Events;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Stores what feature level 2 brought in a golden cluster, and checks that a later program still acts on it.</summary>
internal static class GoldenLevelTwo
{
    /// <summary>The object that is sealed with <see cref="ClientKey"/>.</summary>
    public const string SealedByClient = "sealed by the client";

    private const string Bucket = "team", UserKey = "AKIAGOLDENUSER000001", UserSecret = "the-secret-of-the-golden-user";
    private const string Policy =
        """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::team/public"}]}""";

    public static string ClientKey { get; } = Convert.ToBase64String("a key of the client with 32 byte"u8);

    public static async Task FillAsync(ServerHosts cluster)
    {
        AmazonS3Client s3 = cluster.Client();
        Administrator admin = cluster.Admin;
        var events = new ClusterAdmin(cluster);
        await s3.PutBucketAsync(Bucket);
        await events.UsageAsync();
        await File.WriteAllTextAsync(cluster.Files["secret"], UserSecret);
        await admin.AdminAsync("user", "add", "--name", "reader");
        await admin.AdminAsync("group", "add", "--name", "readers", "--policy", "AmazonS3ReadOnlyAccess");
        await cluster.Admin.IdentityAsync("AddUserToGroup", ("GroupName", "readers"), ("UserName", "reader"));
        await admin.AdminAsync("key", "add", "--user", "reader", "--id", UserKey, "--secret-file", cluster.Files["secret"]);
        await admin.AdminAsync("encryption-key", "add", "--name", "reports");
        await admin.AdminAsync("quota", "set", "--bucket", Bucket, "--objects", "3");
        await SetRulesAsync(s3);

        // Nothing listens there, so the events stay in the outbox.
        var target = new EventTarget("webhook", "webhook", $"http://{cluster.Address(1)}:1/") { Secret = "a-token", MaxDays = 3650 };
        await events.SetAsync(new TargetChange(target, SkipTest: true));
        await events.NotifyAsync(Bucket, target.Name);
        await s3.PutObjectAsync(new() { BucketName = Bucket, Key = "public", ContentBody = "for all" });
        await s3.PutObjectAsync(new()
        {
            BucketName = Bucket,
            Key = "keyring",
            ContentBody = new string('k', 5000),
            ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS,
            ServerSideEncryptionKeyManagementServiceKeyId = "reports",
        });
        await s3.PutObjectAsync(new()
        {
            BucketName = Bucket,
            Key = SealedByClient,
            ContentBody = new string('c', 5000),
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = ClientKey,
        });
        await admin.ChangeMasterKeyAsync();
    }

    /// <summary>True if <see cref="FillAsync"/> filled the cluster of this picture.</summary>
    public static bool IsIn(IEnumerable<string> picture) => picture.Any(line => line.StartsWith($"bucket {Bucket}:", StringComparison.Ordinal));

    public static async Task CheckAsync(ServerHosts cluster)
    {
        AmazonS3Client s3 = cluster.Client(), user = cluster.Client(credentials: new BasicAWSCredentials(UserKey, UserSecret));
        Assert.Equal(5000, (await user.GetObjectMetadataAsync(Bucket, "keyring")).ContentLength);
        Assert.Equal("AccessDenied", await RefusalAsync(user));
        Assert.Equal("QuotaExceeded", await RefusalAsync(s3));
        Assert.Equal("for all", await cluster.Http().GetStringAsync(new Uri($"/{Bucket}/public", UriKind.Relative)));
        Assert.Equal(30, Assert.Single((await s3.GetLifecycleConfigurationAsync(Bucket)).Configuration.Rules).Expiration.Days);
        Assert.Equal(["https://example.com"], Assert.Single((await s3.GetCORSConfigurationAsync(Bucket)).Configuration.Rules).AllowedOrigins);
        Assert.Equal("index.html", (await s3.GetBucketWebsiteAsync(Bucket)).WebsiteConfiguration.IndexDocumentSuffix);

        await using Receiver receiver = await Receiver.StartAsync("webhook");
        var events = new ClusterAdmin(cluster);
        await events.SetAsync(new TargetChange(receiver.Target with { MaxDays = 3650 }));
        await events.WaitForAsync(receiver.Target.Name, status => status.Waiting == 0);
        Assert.Equal(["keyring", "public", "sealed+by+the+client"], (await receiver.ReadAsync()).Select(arrival => arrival.Key).Distinct().Order());
    }

    private static async Task SetRulesAsync(AmazonS3Client s3)
    {
        await s3.PutBucketPolicyAsync(Bucket, Policy);
        await s3.PutCORSConfigurationAsync(Bucket, new() { Rules = [new() { AllowedOrigins = ["https://example.com"], AllowedMethods = ["GET"] }] });
        await s3.PutBucketWebsiteAsync(Bucket, new() { IndexDocumentSuffix = "index.html" });
        var filter = new LifecycleFilter { LifecycleFilterPredicate = new LifecyclePrefixPredicate { Prefix = "scratch/" } };
        await s3.PutLifecycleConfigurationAsync(Bucket, new() { Rules = [new() { Status = LifecycleRuleStatus.Enabled, Filter = filter, Expiration = new() { Days = 30 } }] });
    }

    private static async Task<string> RefusalAsync(AmazonS3Client s3)
        => (await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => s3.PutObjectAsync(new() { BucketName = Bucket, Key = "more", ContentBody = "1" }))).ErrorCode;
}
