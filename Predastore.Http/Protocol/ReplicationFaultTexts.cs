using Predastore.Actors.Metadata;

namespace Predastore.Http.Protocol;

/// <summary>What the owner of a bucket may learn of a fault. Only administrators see the words of a remote.</summary>
internal static class ReplicationFaultTexts
{
    /// <summary>Why nothing arrives, and what to do.</summary>
    public static string Advice(ReplicationFaultKind fault) => fault switch
    {
        ReplicationFaultKind.Unreachable
            => "The replication target does not respond. Try again later, or ask an administrator to check the remote.",
        ReplicationFaultKind.Denied => "The replication target rejects the remote's key for this bucket, "
            + "or for deletions and overwrites in it. Ask an administrator for a key that allows them.",
        ReplicationFaultKind.NoBucket => "The target bucket does not exist. Create it on the replication target first.",
        ReplicationFaultKind.BucketState => "The target bucket differs from this one in versioning or Object Lock, "
            + "or is being migrated. Give both buckets the same versioning and Object Lock settings.",
        ReplicationFaultKind.TwoWay =>
            "Replication is one-way, and this rule would create a loop. Choose a bucket that does not replicate to this one.",
        ReplicationFaultKind.NotAllowed => "This account is not allowed to replicate to this remote. "
            + "Ask an administrator to run 's3d admin remote set --allow'.",
        ReplicationFaultKind.Quota =>
            "The target bucket has reached its quota. Ask the administrator of the replication target to raise it.",
        ReplicationFaultKind.Locked =>
            "A retention period has not expired yet according to the clock of the replication target. Wait until it expires. "
            + "If it has, ask an administrator whether 's3d status' of the target reports a clock jump.",
        ReplicationFaultKind.Clock => "The clocks of the two stores differ too much. Ask an administrator to synchronize them.",
        ReplicationFaultKind.Key =>
            "A KMS key is missing or disabled in one of the stores. Ask an administrator to add or enable it.",
        ReplicationFaultKind.Unreadable => "This store cannot read the object. Ask an administrator to check 's3d status'.",
        ReplicationFaultKind.Unsupported =>
            "The replication target cannot store the objects of this bucket. Choose another target.",
        ReplicationFaultKind.Conflict =>
            "The target bucket has a different version with the same id. Choose an empty bucket.",
        ReplicationFaultKind.Role =>
            "The replication target is a standby, and accepts replicas only from its primary. Choose another remote.",
        _ => "The replication target rejected the request. Ask an administrator to check the log.",
    };
}
