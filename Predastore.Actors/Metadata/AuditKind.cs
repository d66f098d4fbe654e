namespace Predastore.Actors.Metadata;

/// <summary>
/// Each kind of audit row is kept apart, so that no flood of one kind pushes out another. The numbers are in keys.
/// </summary>
public enum AuditKind
{
    /// <summary>What administrators of the cluster changed.</summary>
    Administration = 1,

    /// <summary>What accounts changed through the IAM API.</summary>
    Identities = 2,

    /// <summary>Buckets that were created, deleted or given other settings through S3.</summary>
    Buckets = 3,

    /// <summary>Access control lists of objects.</summary>
    Objects = 4,
}
