using Predastore.Actors.Metadata;

namespace Predastore.Http.Protocol;

/// <summary>What the owner of a bucket may learn of a fault. Only administrators see the words of a remote.</summary>
internal static class ReplicationFaultTexts
{
    /// <summary>Why nothing arrives, and what to do.</summary>
    public static string Advice(ReplicationFaultKind fault) => fault switch
    {
        ReplicationFaultKind.Unreachable
            => "The other store does not answer. Try again later, or ask an administrator to check the remote.",
        ReplicationFaultKind.Denied => "The other store refuses the key of the remote for this bucket, or for deletions and overwrites "
            + "in it. Ask an administrator for a key that allows them.",
        ReplicationFaultKind.NoBucket => "The other store has no such bucket. Make it there first.",
        ReplicationFaultKind.BucketState => "The bucket there differs from this one in versioning or Object Lock, or is being moved in. "
            + "Give both buckets the same versioning and Object Lock.",
        ReplicationFaultKind.TwoWay => "Replication goes one way, and these copies would come back. Choose a bucket that does not "
            + "replicate to this one.",
        ReplicationFaultKind.NotAllowed => "No administrator has allowed this account to replicate there. Ask one to run "
            + "'s3d admin remote set --allow'.",
        ReplicationFaultKind.Quota => "The bucket there has reached its quota. Ask the administrator of that store to raise it.",
        ReplicationFaultKind.Locked => "A retention has not ended yet by the clock of the other store. Wait until it has.",
        ReplicationFaultKind.Clock => "The clocks of the two stores differ too much. Ask an administrator to set them.",
        ReplicationFaultKind.Key => "A KMS key is missing or disabled in one of the stores. Ask an administrator to add or enable it.",
        ReplicationFaultKind.Unreadable => "This store cannot read the object. Ask an administrator to look at 's3d status'.",
        ReplicationFaultKind.Unsupported => "The other store cannot hold what this bucket has. Choose another destination.",
        ReplicationFaultKind.Conflict => "The bucket there has another version with the same id. Choose an empty bucket.",
        ReplicationFaultKind.Role => "The other store is a standby, and takes copies only from its primary. Choose another remote.",
        _ => "The other store refuses it. Ask an administrator to look at the log.",
    };
}
