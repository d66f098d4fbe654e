using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>Random settings of a bucket with Object Lock.</summary>
internal sealed record BucketDraw(bool BlocksAcls, bool IgnoresAcls, string? Ownership, int RetentionDays, bool Compliance)
{
    private static readonly string?[] Ownerships = [null, null, "ObjectWriter", "BucketOwnerPreferred", "BucketOwnerEnforced"];

    /// <summary>True if a public ACL that an object has opens nothing.</summary>
    public bool VoidsAcls => IgnoresAcls || Ownership == "BucketOwnerEnforced";

    public bool AdmitsPublicAcls => !VoidsAcls && !BlocksAcls;

    public static BucketDraw From(Random random) => new(
        random.Next(4) == 0, random.Next(6) == 0, Ownerships[random.Next(Ownerships.Length)],
        random.Next(2) * random.Next(1, 30), random.Next(2) == 0);

    public static Task CreateAsync(AmazonS3Client s3, string bucket)
        => s3.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true });

    /// <summary>The least that the default retention gives to a version that was written after a time.</summary>
    public Locks DefaultRetention(DateTime written)
        => RetentionDays == 0 ? Locks.None : new(Until: written.AddDays(RetentionDays).AddSeconds(-1), Compliance: Compliance);

    public override string ToString()
        => $"[block {BlocksAcls}, ignore {IgnoresAcls}, {Ownership}, default {RetentionDays} days, compliance {Compliance}]";

    public async Task ApplyAsync(AmazonS3Client s3, string bucket)
    {
        await s3.PutPublicAccessBlockAsync(new()
        {
            BucketName = bucket,
            PublicAccessBlockConfiguration = new() { BlockPublicAcls = BlocksAcls, IgnorePublicAcls = IgnoresAcls },
        });
        if (Ownership is not null)
        {
            await s3.PutBucketOwnershipControlsAsync(
                new() { BucketName = bucket, OwnershipControls = new() { Rules = [new() { ObjectOwnership = Ownership }] } });
        }

        if (RetentionDays == 0)
            return;
        ObjectLockRetentionMode mode = Compliance ? ObjectLockRetentionMode.Compliance : ObjectLockRetentionMode.Governance;
        await s3.PutObjectLockConfigurationAsync(new()
        {
            BucketName = bucket,
            ObjectLockConfiguration = new()
            {
                ObjectLockEnabled = ObjectLockEnabled.Enabled,
                Rule = new() { DefaultRetention = new() { Mode = mode, Days = RetentionDays } },
            },
        });
    }
}
