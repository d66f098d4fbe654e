using Predastore.Host.Config;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Client.Buckets;

/// <summary>What <c>s3d bucket info</c> shows. It reads each setting through S3, so a key sees only what it may read.</summary>
/// <param name="Name">The bucket.</param>
/// <param name="Settings">A summary of each setting, by its name in the S3 API. It is null if the key may not read it.</param>
/// <param name="Usage">Null if the key may not read it.</param>
internal sealed record BucketInfo(string Name, OrderedDictionary<string, string?> Settings, BucketUsage? Usage)
{
    private const string None = "none";

    /// <summary>The settings: their names in the S3 API, their titles, and how to sum up a stored one.</summary>
    public static readonly (string Resource, string Title, Func<S3Response, string> Describe)[] Parts =
    [
        ("location", "Region", one => one.Document("LocationConstraint").Text is { Length: > 0 } region ? region : "us-east-1"),
        ("versioning", "Versioning",
            one => one.Document("VersioningConfiguration").TextOf("Status")?.ToLowerInvariant() ?? "off"),
        ("object-lock", "Object Lock", one => Retention(one.Document("ObjectLockConfiguration")["Rule"]?["DefaultRetention"])),
        ("encryption", "Default SSE", one => Encryption(one.Document("ServerSideEncryptionConfiguration"))),
        ("policy", "Bucket policy", _ => "set"),
        ("publicAccessBlock", "Public access block", one => List(one.Document("PublicAccessBlockConfiguration").Children
            .Where(part => part.Text == "true").Select(part => part.Name))),
        ("lifecycle", "Lifecycle", one => Rules(one.Document("LifecycleConfiguration"), "Rule")),
        ("replication", "Replication", one => Rules(one.Document("ReplicationConfiguration"), "Rule")),
        ("notification", "Notifications", one => Rules(one.Document("NotificationConfiguration"), "Configuration")),
        ("cors", "CORS", one => Rules(one.Document("CORSConfiguration"), "Rule")),
        ("website", "Website", _ => "set"),
        ("logging", "Access log", one => one.Document("BucketLoggingStatus")["LoggingEnabled"] is { } log
            ? $"to {log.TextOf("TargetBucket")}/{log.TextOf("TargetPrefix")}"
            : None),
        ("tagging", "Tags", one => List((one.Document("Tagging")["TagSet"]?.Children ?? [])
            .Select(tag => $"{tag.TextOf("Key")}={tag.TextOf("Value")}"))),
    ];

    /// <exception cref="StartupException">The bucket does not exist, or the key may read nothing of it.</exception>
    public static async Task<BucketInfo> ReadAsync(S3Session session, string name)
    {
        OrderedDictionary<string, string?> settings = [];
        S3Response? denial = null;
        foreach ((string resource, _, Func<S3Response, string> describe) in Parts)
        {
            S3Response response = await session.SendAsync(HttpMethod.Get, $"{BucketClient.Checked(name)}?{resource}=");
            denial ??= response.Status == 403 ? response : null;
            settings[resource] = response switch
            {
                { Status: 403 } => null,
                { Status: 404, ErrorCode: not (null or "NoSuchBucket") } => None,
                _ => describe(response.Require($"read bucket {name}")),
            };
        }

        BucketUsage? usage = (await session.TryAdminAsync(QuotaActions.Usage, new UsageRequest(name)))?.Buckets.SingleOrDefault();
        if (usage is null && settings.Values.All(value => value is null))
            denial!.Require($"read bucket {name}");
        return new(name, settings, usage);
    }

    private static string Retention(XmlNode? retention) => retention is null ? "enabled, without a default retention"
        : $"enabled, {retention.TextOf("Mode")?.ToLowerInvariant()} for "
            + (retention.TextOf("Days") is { } days ? $"{days} d" : $"{retention.TextOf("Years")} y");

    private static string Encryption(XmlNode configuration)
        => configuration["Rule"]?["ApplyServerSideEncryptionByDefault"] is { } rule && rule.TextOf("SSEAlgorithm") != "AES256"
            ? $"SSE-KMS {rule.TextOf("KMSMasterKeyID")}".TrimEnd()
            : "SSE-S3";

    private static string Rules(XmlNode configuration, string suffix)
        => configuration.Children.Where(rule => rule.Name.EndsWith(suffix, StringComparison.Ordinal)).ToArray() is [_, ..] rules
            ? Plural.Count(rules.Length, "rule")
                + (rules.Count(rule => rule.TextOf("Status") == "Disabled") is > 0 and int off ? $", {off} disabled" : "")
            : None;

    private static string List(IEnumerable<string> items) => string.Join(", ", items.DefaultIfEmpty(None));
}
