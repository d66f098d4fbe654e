using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>What access control lists give, in the words of policies. Tags, locks and settings are in no list: they are their owners'.</summary>
internal static class AclRights
{
    /// <summary>What a list gives the caller for an action.</summary>
    /// <param name="action">The action, with its prefix.</param>
    /// <param name="caller">His account; "" for nobody.</param>
    /// <param name="rules">Rules of the bucket.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="version">The object, if there is one.</param>
    public static AclGrant Find(string action, string caller, BucketRules rules, BucketRow bucket, VersionRow? version)
    {
        if (rules.HasNoLists)
            return AclGrant.None;
        if (OfBucket(action, isNew: version is null) is { } onBucket)
            return Find(AccessLists.Of(bucket), onBucket, caller, rules);
        return version is not null && OfObject(action) is { } onObject
            ? Find(AccessLists.Of(bucket, version), onObject, caller, rules)
            : AclGrant.None;
    }

    /// <summary>True if a list lets in everybody, or everybody with an account.</summary>
    public static bool IsPublic(IReadOnlyList<Grant> grants) => grants.Any(grant => IsPublic(grant.Group));

    private static AclGrant Find(IReadOnlyList<Grant> grants, string permission, string caller, BucketRules rules)
    {
        AclGrant found = AclGrant.None;
        foreach (Grant grant in grants)
        {
            if (grant.Permission != permission && grant.Permission != AccessLists.FullControl)
                continue;
            if (IsPublic(grant.Group))
            {
                if (!rules.PublicAccess.IgnoresAcls && (grant.Group == AccessLists.AllUsers || caller.Length > 0))
                    return AclGrant.Group;
            }
            else if (grant.Group.Length == 0 && caller.Length > 0 && caller == grant.Account)
            {
                found = AclGrant.Account;
            }
        }

        return found;
    }

    private static bool IsPublic(string group) => group is AccessLists.AllUsers or AccessLists.AuthenticatedUsers;

    // Who may write may say of a new object what it is to be, and hide the current version: neither destroys anything.
    private static string? OfBucket(string action, bool isNew) => action switch
    {
        "s3:ListBucket" or "s3:ListBucketVersions" or "s3:ListBucketMultipartUploads" or "s3:GetBucketLocation" => AccessLists.Read,
        "s3:PutObject" or "s3:DeleteObject" or "s3:AbortMultipartUpload" or "s3:ListMultipartUploadParts" => AccessLists.Write,
        "s3:PutObjectAcl" or "s3:PutObjectTagging" when isNew => AccessLists.Write,
        "s3:GetBucketAcl" => AccessLists.ReadAcp,
        "s3:PutBucketAcl" => AccessLists.WriteAcp,
        _ => null,
    };

    private static string? OfObject(string action) => action switch
    {
        "s3:GetObject" or "s3:GetObjectVersion" or "s3:GetObjectAttributes" or "s3:GetObjectVersionAttributes" => AccessLists.Read,
        "s3:GetObjectAcl" or "s3:GetObjectVersionAcl" => AccessLists.ReadAcp,
        "s3:PutObjectAcl" or "s3:PutObjectVersionAcl" => AccessLists.WriteAcp,
        _ => null,
    };
}
