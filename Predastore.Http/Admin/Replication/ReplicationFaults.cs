using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Replication;

/// <summary>The word for each class of faults, and what an administrator can do about it.</summary>
internal static class ReplicationFaults
{
    public static ReplicationFault? Of(ReplicationError? error)
    {
        if (error is null or { Fault: ReplicationFaultKind.None })
            return null;
        (string word, string advice) = error.Fault switch
        {
            ReplicationFaultKind.Unreachable => ("unreachable", "Check the remote and the network. Sending goes on when it answers."),
            ReplicationFaultKind.Denied => ("denied", "Check what the key may do there, or enter another with 's3d admin remote set'."),
            ReplicationFaultKind.NoBucket => ("no bucket", "Create the bucket there."),
            ReplicationFaultKind.BucketState => ("bucket state", "Give the bucket there the same versioning and Object Lock as here."),
            ReplicationFaultKind.TwoWay => ("two-way", "Replication goes one way only. Remove one of the two directions."),
            ReplicationFaultKind.NotAllowed => ("not allowed", "Allow the owner this destination with 's3d admin remote set --allow'."),
            ReplicationFaultKind.Quota => ("quota", "Raise the quota there, or free some space."),
            ReplicationFaultKind.Locked => ("locked", "Wait until the retention has ended there, and compare the clocks."),
            ReplicationFaultKind.Clock => ("clock", "Set the clocks of both ends right."),
            ReplicationFaultKind.Key => ("key", "Create or enable the encryption key."),
            ReplicationFaultKind.Unreadable => ("unreadable", "Look at 's3d status' here, and run 's3d admin census'."),
            ReplicationFaultKind.Unsupported => ("unsupported", "Leave such objects out of the rules, or choose another destination."),
            ReplicationFaultKind.Conflict => ("conflict", "Another object has this id or key there. Move it, or use an empty bucket."),
            ReplicationFaultKind.Role => ("role", "Look at 's3d admin site status' at both sites."),
            _ => ("other", "Look at the logs of both ends."),
        };
        return new ReplicationFault(word, error.Text, advice);
    }
}
