using Predastore.Actors.Metadata.Apply;

namespace Predastore.Actors.Metadata;

/// <summary>Why a bucket does not take an ACL.</summary>
public enum AclRefusal
{
    /// <summary>It takes it.</summary>
    None,

    /// <summary>Its ownership is BucketOwnerEnforced.</summary>
    AclsDisabled,

    /// <summary>The ACL is public, and BlockPublicAcls is on.</summary>
    PublicBlocked,
}

/// <summary>
/// Decides the ACL, the owner and the retention with which a version enters a bucket, on every route. The gateway asks it to
/// refuse a request. The state machine asks it for every new version, so a change here needs a feature level.
/// </summary>
/// <param name="bucket">The bucket.</param>
/// <param name="access">Its effective public access block and ownership.</param>
/// <param name="route">How the version comes.</param>
public sealed class Admission(BucketRow bucket, BucketAccess access, WriteRoute route)
{
    private const string ToBucketOwner = "bucket-owner-full-control";

    /// <summary>Why the bucket takes no change to this ACL, for itself or for an object.</summary>
    public AclRefusal RefusalOfChange(string canned, GrantList? grants)
        => access.DisablesAcls ? AclRefusal.AclsDisabled : RefusalOfNew(canned, grants);

    /// <summary>Why the bucket takes no new version with this ACL.</summary>
    public AclRefusal RefusalOfNew(string canned, GrantList? grants)
    {
        bool isForOwner = canned == ToBucketOwner
            || (grants is { Items: [{ Permission: "FULL_CONTROL" } only] } && only.Account == bucket.Owner);
        if (access.DisablesAcls && !isForOwner && (canned.Length > 0 || grants is not null))
            return AclRefusal.AclsDisabled;
        return access.PublicAccess.BlocksAcls && ObjectAcl.IsPublic(canned, grants) ? AclRefusal.PublicBlocked : AclRefusal.None;
    }

    /// <summary>The account that owns what <paramref name="writer"/> writes with this canned ACL.</summary>
    public string OwnerOf(string writer, string canned = "")
        => route.HasForeignAccounts || access.DisablesAcls
            || (canned == ToBucketOwner && access.Ownership == ObjectOwnership.BucketOwnerPreferred) ? bucket.Owner : writer;

    /// <summary>Gives a new version its ACL, owner and retention. A refused ACL is removed, and the version stays.</summary>
    /// <param name="row">It is changed.</param>
    /// <param name="writtenMs">The default retention counts from here.</param>
    /// <param name="nowMs">Retentions that end before have no effect.</param>
    /// <returns>True if the ACL was refused.</returns>
    public bool Admit(VersionRow row, long writtenMs, long nowMs)
    {
        if (route.ChecksOwner)
            row.Owner = OwnerOf(row.Owner, ObjectAcl.Of(row).Canned);
        if (!row.DeleteMarker && route.DefaultLock != DefaultLock.Ignored && ObjectLocking.Default(bucket, writtenMs) is { } own)
        {
            row.Retention = route.DefaultLock == DefaultLock.IfAbsent
                ? row.Retention ?? own
                : ObjectLocking.Stronger(own, row.Retention, nowMs);
            row.Local?.Retention = ObjectLocking.Stronger(own, row.Local.Retention, nowMs);
        }

        return AdmitAcl(row);
    }

    /// <summary>Removes from the ACL of a version what the bucket does not take. True if the ACL was refused.</summary>
    public bool AdmitAcl(VersionRow row)
    {
        if (route.DropsAcl)
            ObjectAcl.Clear(row);
        if (route.HasForeignAccounts)
            ObjectAcl.RemoveAccounts(row);
        (string canned, GrantList? grants) = ObjectAcl.Of(row);
        AclRefusal refusal = route.ChecksAcl ? RefusalOfNew(canned, grants) : AclRefusal.None;
        if (refusal == AclRefusal.AclsDisabled)
            ObjectAcl.Clear(row);
        else if (refusal == AclRefusal.PublicBlocked)
            ObjectAcl.Close(row);
        return refusal != AclRefusal.None;
    }
}
