using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>A migrating bucket as one metadata query saw it, with the client for its source.</summary>
internal sealed record BucketSource(BucketRow Bucket, MigrationRow Migration, IMigrationSource Client)
{
    public MigrationPhase Phase => Migration.Move.Phase;

    /// <summary>True if clients had stopped writing to the source before this was read.</summary>
    public bool IsCutOver => Phase != MigrationPhase.Copying;

    /// <summary>Where the scan continues after the cutover; null once all keys are reconciled.</summary>
    public MigrationNeed? NextUnreconciled { get; init; }

    /// <summary>True if a verification follows, which finds the keys that an unsorted listing skips.</summary>
    public bool WillBeVerified => FeatureLevel >= Feature.VerifiedMoves;

    /// <summary>The feature level in force.</summary>
    public uint FeatureLevel { get; init; }

    /// <summary>The SSE-C key that a client supplied for the one version being fetched.</summary>
    public ClientKey? Key { get; init; }

    public RemoteVersion VersionOf(ListedVersion version) => new(Bucket.Name, version, Bucket.ObjectLock) { Key = Key };
}
