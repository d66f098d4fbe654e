namespace Predastore.Actors.Metadata;

/// <summary>How the default retention of a bucket applies to a new version.</summary>
public enum DefaultLock
{
    /// <summary>It does not.</summary>
    Ignored,

    /// <summary>Only if the version has no retention.</summary>
    IfAbsent,

    /// <summary>The version gets the later date and the stricter mode.</summary>
    AtLeast,
}

/// <summary>A way by which versions enter a bucket, with all its exceptions from the rules of <see cref="Admission"/>.</summary>
public sealed record WriteRoute
{
    /// <summary>PutObject, copies, multipart uploads and forms. The caller was authorized to choose a retention.</summary>
    public static readonly WriteRoute Client = new() { DefaultLock = DefaultLock.IfAbsent };

    /// <summary>The replication rule of another bucket.</summary>
    public static readonly WriteRoute Replication = new() { HasForeignAccounts = true };

    /// <summary>A migration brings history as it was.</summary>
    public static readonly WriteRoute Migration =
        new() { HasForeignAccounts = true, CountsQuota = false, DefaultLock = DefaultLock.Ignored };

    /// <summary><c>s3d restore object</c>, and a restore from the rewind history.</summary>
    public static readonly WriteRoute Restore = new();

    /// <summary>A standby mirrors its primary, which has admitted the version.</summary>
    public static readonly WriteRoute Standby =
        new() { ChecksAcl = false, ChecksOwner = false, CountsQuota = false, DefaultLock = DefaultLock.Ignored };

    /// <summary>A write of a former primary. It has its owner and its locks, but the bucket may have been closed since.</summary>
    public static readonly WriteRoute Rejoin = Standby with { ChecksAcl = true };

    /// <summary>A write of a former primary that cannot be merged into its bucket. Only the administrator may read it.</summary>
    public static readonly WriteRoute LostAndFound = new() { HasForeignAccounts = true, DropsAcl = true, CountsQuota = false };

    /// <summary>The public access block and the ownership controls decide on the ACL.</summary>
    public bool ChecksAcl { get; init; } = true;

    /// <summary>The ownership controls decide on the owner.</summary>
    public bool ChecksOwner { get; init; } = true;

    /// <summary>
    /// Account ids mean nothing in this cluster, or somebody else. The bucket's owner gets it, without such grants.
    /// </summary>
    public bool HasForeignAccounts { get; init; }

    /// <summary>The version is private, whatever the bucket allows.</summary>
    public bool DropsAcl { get; init; }

    /// <summary>A full quota refuses the version.</summary>
    public bool CountsQuota { get; init; } = true;

    /// <summary>How the default retention applies.</summary>
    public DefaultLock DefaultLock { get; init; } = DefaultLock.AtLeast;
}
