using Predastore.Actors.Metadata.Recovery;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>The running cluster that a backup reads. Its garbage collection is held meanwhile. Thread-safe.</summary>
public interface IBackupSource
{
    /// <summary>Takes a consistent snapshot of the metadata.</summary>
    Task<CapturedMetadata> CaptureAsync(CancellationToken cancel);

    /// <summary>Derives the key for a salt from the current master key.</summary>
    Task<RowsKey> DeriveKeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel);

    /// <summary>These master keys under the recovery passphrase; empty if the cluster has none.</summary>
    Task<byte[]> SealKeysAsync(IReadOnlyList<string> ids, CancellationToken cancel);

    /// <summary>The encrypted bytes of a piece; null if the cluster has lost it.</summary>
    Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel);
}

/// <summary>The metadata of a cluster at one point in time. The caller disposes the snapshot.</summary>
/// <param name="Snapshot">The metadata, with verified checksums.</param>
/// <param name="Began">Every write that was acknowledged before this time is in the snapshot.</param>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="Version">The s3d version of a node.</param>
/// <param name="ClusterFile">Empty if there is none.</param>
public sealed record CapturedMetadata(
    SnapshotFile Snapshot, DateTimeOffset Began, string Cluster, string Version, ReadOnlyMemory<byte> ClusterFile);
