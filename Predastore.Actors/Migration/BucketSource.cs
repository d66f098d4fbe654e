using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>A bucket that is being moved in, as one query has seen it, and its old store.</summary>
internal sealed record BucketSource(BucketRow Bucket, MigrationRow Move, IMigrationSource Old)
{
    /// <summary>True if clients had stopped writing to the old store before this was read.</summary>
    public bool IsCut => Move.Move.Phase != MigrationPhase.Copying;

    /// <summary>Where the walk after the cut goes on; null if all keys are settled.</summary>
    public MigrationNeed? Gap { get; init; }

    /// <summary>True if a verification follows, which finds the keys that an unsorted listing skips.</summary>
    public bool IsVerified { get; init; }

    /// <summary>For the one version that a client has brought it for.</summary>
    public ClientKey? Key { get; init; }

    public SourceVersion NameOf(ListedVersion version) => new(Bucket.Name, version, Bucket.ObjectLock) { Key = Key };
}
