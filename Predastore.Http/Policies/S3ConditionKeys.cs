using System.Collections.Frozen;

namespace Predastore.Http.Policies;

/// <summary>Condition keys of S3 that come together: a request either can have all of a group or none.</summary>
[Flags]
public enum S3KeyGroups
{
    None = 0,

    /// <summary>What a listing is asked for.</summary>
    Listing = 1 << 0,

    /// <summary>Access control headers.</summary>
    Acl = 1 << 1,

    /// <summary>Source and kind of a copy.</summary>
    Copy = 1 << 2,

    /// <summary>Headers of server-side encryption.</summary>
    Encryption = 1 << 3,

    StorageClass = 1 << 4,

    /// <summary>Tags of the object as it is before the request.</summary>
    ExistingTags = 1 << 5,

    /// <summary>Tags that the request would set.</summary>
    RequestTags = 1 << 6,

    /// <summary>The version that is named.</summary>
    Version = 1 << 7,

    /// <summary>Retention that the request would set.</summary>
    Lock = 1 << 8,

    LegalHold = 1 << 9,

    /// <summary>If-Match and If-None-Match.</summary>
    Conditional = 1 << 10,

    /// <summary>Redirect of a website.</summary>
    Redirect = 1 << 11,

    /// <summary>Region of a new bucket.</summary>
    Location = 1 << 12,

    /// <summary>Object ownership of a new bucket.</summary>
    Ownership = 1 << 13,
}

/// <summary>The condition keys that bucket policies may use.</summary>
public static class S3ConditionKeys
{
    // Groups of S3's own keys; None for those that every request has.
    private static readonly FrozenDictionary<string, S3KeyGroups> OfS3 = new (S3KeyGroups Group, string[] Names)[]
    {
        (S3KeyGroups.None,
        [
            "authType", "signatureAge", "signatureversion", "TlsVersion", "ResourceAccount", "x-amz-content-sha256", "BucketTag",
        ]),
        (S3KeyGroups.Listing, ["prefix", "delimiter", "max-keys"]),
        (S3KeyGroups.Acl,
        [
            "x-amz-acl", "x-amz-grant-full-control", "x-amz-grant-read", "x-amz-grant-read-acp", "x-amz-grant-write", "x-amz-grant-write-acp",
        ]),
        (S3KeyGroups.Copy, ["x-amz-copy-source", "x-amz-metadata-directive"]),
        (S3KeyGroups.Encryption,
        [
            "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id", "x-amz-server-side-encryption-customer-algorithm",
        ]),
        (S3KeyGroups.StorageClass, ["x-amz-storage-class"]),
        (S3KeyGroups.ExistingTags, ["ExistingObjectTag"]),
        (S3KeyGroups.RequestTags, ["RequestObjectTag", "RequestObjectTagKeys"]),
        (S3KeyGroups.Version, ["VersionId"]),
        (S3KeyGroups.Lock, ["object-lock-mode", "object-lock-retain-until-date", "object-lock-remaining-retention-days"]),
        (S3KeyGroups.LegalHold, ["object-lock-legal-hold"]),
        (S3KeyGroups.Conditional, ["if-match", "if-none-match", "ObjectCreationOperation"]),
        (S3KeyGroups.Redirect, ["x-amz-website-redirect-location"]),
        (S3KeyGroups.Location, ["LocationConstraint"]),
        (S3KeyGroups.Ownership, ["x-amz-object-ownership"]),
    }
    .SelectMany(row => row.Names, (row, name) => (Name: "s3:" + name.ToLowerInvariant(), row.Group))
    .ToFrozenDictionary(key => key.Name, key => key.Group);

    private static readonly FrozenSet<string> Global = new[]
    {
        "CurrentTime", "EpochTime", "FederatedProvider", "MultiFactorAuthPresent", "PrincipalAccount", "PrincipalArn",
        "PrincipalIsAWSService", "PrincipalServiceName", "PrincipalServiceNamesList", "PrincipalTag", "PrincipalType", "Referer",
        "RequestedRegion", "RequestTag", "ResourceAccount", "ResourceTag", "SecureTransport", "SourceAccount", "SourceArn",
        "SourceIdentity", "SourceIp", "SourceOwner", "TagKeys", "TokenIssueTime", "UserAgent", "userid", "username",
        "ViaAWSService",
    }.Select(name => "aws:" + name.ToLowerInvariant()).ToFrozenSet();

    // Keys about what only AWS has: organisations, VPCs, access points, MFA, and services that call for a user. Its policies name
    // them, so they are accepted, and count as missing.
    private static readonly FrozenSet<string> WithoutValue = new[]
    {
        "aws:CalledVia", "aws:CalledViaFirst", "aws:CalledViaLast", "aws:Ec2InstanceSourcePrivateIPv4",
        "aws:Ec2InstanceSourceVpc", "aws:MultiFactorAuthAge", "aws:PrincipalOrgID", "aws:PrincipalOrgPaths", "aws:ResourceOrgID",
        "aws:ResourceOrgPaths", "aws:SourceOrgID", "aws:SourceOrgPaths", "aws:SourceVpc", "aws:SourceVpcArn", "aws:SourceVpce",
        "aws:VpceAccount", "aws:VpceOrgID", "aws:VpceOrgPaths", "aws:VpcSourceIp", "s3:AccessGrantsInstanceArn",
        "s3:AccessPointNetworkOrigin", "s3:DataAccessPointAccount", "s3:DataAccessPointArn",
    }.Select(name => name.ToLowerInvariant()).ToFrozenSet();

    /// <summary>Keys that are a family: each needs a slash and a name of the user's.</summary>
    private static readonly FrozenSet<string> Families = FrozenSet.Create(
        "s3:existingobjecttag", "s3:requestobjecttag", "s3:buckettag", "aws:principaltag", "aws:requesttag", "aws:resourcetag");

    /// <summary>Names of all keys, in lower case. Those of a family end with their slash.</summary>
    public static IEnumerable<string> All
        => OfS3.Keys.Concat(Global).Concat(WithoutValue).Select(name => Families.Contains(name) ? name + "/" : name);

    /// <summary>The headers that describe a new object and are keys as they are sent.</summary>
    public static IReadOnlyList<string> HeadersOfObjects { get; } =
    [
        .. OfS3.Where(
            key => key.Value is S3KeyGroups.Acl or S3KeyGroups.Encryption or S3KeyGroups.StorageClass or S3KeyGroups.Redirect)
            .Select(key => key.Key["s3:".Length..]).Order(StringComparer.Ordinal),
    ];

    /// <summary>True if some request for the action has the key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="action">Null for any action.</param>
    public static bool CanHaveValue(ConditionKey key, S3Action? action)
        => GroupOf(key) is { } group && !WithoutValue.Contains(key.Name)
            && (group == S3KeyGroups.None || action is null || (action.Keys & group) != 0);

    /// <summary>The group that a key belongs to, None for one that every request can have; null if there is no such key.</summary>
    public static S3KeyGroups? GroupOf(ConditionKey key)
    {
        if (Families.Contains(key.Name) == string.IsNullOrEmpty(key.Detail))
            return null;
        return OfS3.TryGetValue(key.Name, out S3KeyGroups group) ? group
            : Global.Contains(key.Name) || WithoutValue.Contains(key.Name) ? S3KeyGroups.None
            : null;
    }
}
