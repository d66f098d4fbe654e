using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>Asks the policy engine about a bucket or an object in it, with all that their rows say.</summary>
internal static class BucketDecision
{
    // The bucket's owner decides about these, whoever wrote the object: a guest could make his data undeletable.
    private static readonly string[] OfBucketOwner =
    [
        "s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:BypassGovernanceRetention", "s3:GetObjectRetention", "s3:PutObjectRetention",
        "s3:GetObjectLegalHold", "s3:PutObjectLegalHold", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts",
    ];

    public static Decision Decide(PolicyPrincipal caller, Subject on, BucketRules rules, string action, IRequestKeys keys, out AccessRequest asked)
    {
        BucketRow bucket = on.Bucket;
        bool isObject = S3Actions.Find(action) is { } known ? known.Resource == S3ResourceType.Object : on.Key.Length > 0;
        string resource = isObject ? S3Arn.Object(bucket.Name, on.Key) : bucket.Name.Length > 0 ? S3Arn.Bucket(bucket.Name) : S3Arn.Everything;
        asked = new AccessRequest(caller, action, resource, keys) { IsPrefix = on.IsPrefix, Set = on.Set };
        var ofBucket = new AccessTarget
        {
            Owner = bucket.Owner,
            Policy = rules.Policy,
            LocksOutRoot = rules.LocksOutRoot,
            Acl = AclRights.Find(action, caller.Account, rules, bucket, on.Version),
            RestrictsPublicPolicy = rules.PublicAccess.RestrictsBuckets,
        };
        string owner = OwnerOf(caller.Account, rules, on, action);
        if (owner == bucket.Owner)
            return PolicyEngine.Decide(asked, ofBucket);
        Decision ofOwner = PolicyEngine.Decide(asked, ofBucket with { Owner = owner, BucketOwner = bucket.Owner });

        // Without ownership controls the bucket's owner has every right on what others wrote, and so has whom he lets in.
        return ofOwner.Reason == DecisionReason.NotAllowed && rules.Ownership == ObjectOwnership.None ? PolicyEngine.Decide(asked, ofBucket) : ofOwner;
    }

    private static string OwnerOf(string caller, BucketRules rules, Subject on, string action)
    {
        if (on.Version is { } version)
            return OfBucketOwner.Contains(action) || RewindAction.IsRead(action)
                ? on.Bucket.Owner
                : rules.OwnerOf(on.Bucket, version);

        // Who may write an object says whom he lets in: it is his.
        return action == "s3:PutObjectAcl" && caller.Length > 0 ? caller : on.Bucket.Owner;
    }
}
