using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Sites;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>A replication rule that also sends permanent deletions. A rule with a tag sends no delete markers.</summary>
internal sealed record RuleDraw(string Prefix = "", bool NeedsTag = false, bool Enabled = true, bool Existing = false)
{
    public static readonly Tag Tag = new() { Key = "copy", Value = "yes" };

    private static readonly string[] Prefixes = ["", "", "d/", "d/a/", "d/b/", "e/"];

    /// <summary>One to three rules, the highest priority first.</summary>
    public static RuleDraw[] From(Random random) => [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => new RuleDraw(
        Prefixes[random.Next(Prefixes.Length)], random.Next(5) == 0, random.Next(5) > 0, random.Next(6) == 0))];

    public static Task PutAsync(AmazonS3Client s3, string bucket, string target, params RuleDraw[] rules)
        => s3.PutBucketReplicationAsync(new PutBucketReplicationRequest
        {
            BucketName = bucket,
            Configuration = new()
            {
                Role = $"arn:aws:iam::{TwoSites.Account}:role/replication",
                Rules = [.. rules.Select((rule, index) => rule.ToRule(target, rules.Length - index))],
            },
        });

    public bool Matches(string key, bool tagged)
        => Enabled && key.StartsWith(Prefix, StringComparison.Ordinal) && (tagged || !NeedsTag);

    private ReplicationRule ToRule(string target, int priority) => new()
    {
        Status = Switch(Enabled),
        Priority = priority,
        Filter = NeedsTag ? new() { And = new() { Prefix = Prefix, Tags = [Tag] } } : new() { Prefix = Prefix },
        DeleteMarkerReplication = new() { Status = Switch(!NeedsTag) },
        ExistingObjectReplication = new() { Status = Switch(Existing) },
        Destination = new() { BucketArn = $"arn:aws:s3:::dr/{target}" },
    };

    private static string Switch(bool isOn) => isOn ? "Enabled" : "Disabled";
}
