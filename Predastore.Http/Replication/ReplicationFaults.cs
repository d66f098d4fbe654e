using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Replication;

namespace Predastore.Http.Replication;

/// <summary>The name of each class of replication errors, and what an administrator can do about it.</summary>
internal static class ReplicationFaults
{
    public static ReplicationFault? Of(ReplicationError? error)
    {
        if (error is null or { Fault: ReplicationFaultKind.None })
            return null;
        (string name, string advice) = error.Fault switch
        {
            ReplicationFaultKind.Unreachable
                => ("unreachable", "Check the remote and the network. Replication resumes when it responds."),
            ReplicationFaultKind.Denied
                => ("denied", "Check the key's permissions at the target, or register another key with 's3d admin remote set'."),
            ReplicationFaultKind.NoBucket => ("no bucket", "Create the target bucket."),
            ReplicationFaultKind.BucketState
                => ("bucket state", "Give the target bucket the same versioning and Object Lock as the source."),
            ReplicationFaultKind.TwoWay => ("two-way", "Replication is one-way only. Remove one of the two directions."),
            ReplicationFaultKind.NotAllowed
                => ("not allowed", "Allow the bucket owner to use this target with 's3d admin remote set --allow'."),
            ReplicationFaultKind.Quota => ("quota", "Raise the quota at the target, or free some space."),
            ReplicationFaultKind.Locked
                => ("locked", "Wait until the retention has expired at the target, and compare the clocks."),
            ReplicationFaultKind.Clock => ("clock", "Synchronize the clocks of both ends."),
            ReplicationFaultKind.Key => ("key", "Create or enable the encryption key."),
            ReplicationFaultKind.Unreadable => ("unreadable", "Check 's3d status' at the source, and run 's3d admin census'."),
            ReplicationFaultKind.Unsupported => ("unsupported", "Exclude such objects from the rules, or choose another target."),
            ReplicationFaultKind.Conflict
                => ("conflict", "Another object has this id or key at the target. Move it, or use an empty bucket."),
            ReplicationFaultKind.Role => ("role", "Check 's3d admin site status' at both sites."),
            _ => ("other", "Check the logs of both ends."),
        };
        return new ReplicationFault(name, error.Text, advice);
    }
}
