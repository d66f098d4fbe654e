using Akka.Actor;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft;

/// <summary>Why a replica could not store a snapshot that it was sent.</summary>
/// <param name="Reason">For the operator.</param>
/// <param name="LacksRoom">True if its disk is too full.</param>
public sealed record SnapshotFailure(string Reason, bool LacksRoom) : INoSerializationVerificationNeeded
{
    internal static SnapshotFailure Of(Exception error)
        => new(error.Message, error is DiskFullException or KvException { Failure: KvFailure.NoSpace });
}
