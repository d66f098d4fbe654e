using Predastore.Actors.Metadata;

namespace Predastore.Actors.Moving;

/// <summary>A bucket that is being moved in, as one query has seen it, and its old store.</summary>
internal sealed record BucketSource(BucketRow Bucket, MoveRow Move, IOldStore Old)
{
    /// <summary>True if clients had stopped writing to the old store before this was read.</summary>
    public bool IsCut => Move.Move.Phase != MovePhase.MoveCopying;

    /// <summary>Where the walk after the cut goes on; null if all keys are settled.</summary>
    public MoveNeed? Gap { get; init; }

    /// <summary>True if a verification follows, which finds the keys that an unsorted listing skips.</summary>
    public bool IsVerified { get; init; }

    /// <summary>For the one version that a client has brought it for.</summary>
    public ClientKey? Key { get; init; }

    public OldVersion NameOf(ListedVersion version) => new(Bucket.Name, version, Bucket.ObjectLock) { Key = Key };
}
