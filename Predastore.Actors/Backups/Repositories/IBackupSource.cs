using Predastore.Actors.Metadata.Recovery;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A cluster that serves, as a backup sees it. It keeps deleted data meanwhile. Thread-safe.</summary>
public interface IBackupSource
{
    /// <summary>The metadata as it is now.</summary>
    Task<BackupMoment> TakeAsync(CancellationToken cancel);

    /// <summary>The key for a salt, under the master key in force.</summary>
    Task<RowsKey> KeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel);

    /// <summary>The sealed bytes of a piece; null if the cluster has lost it.</summary>
    Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel);
}

/// <summary>One moment of a cluster. Whoever takes it disposes the snapshot.</summary>
/// <param name="Snapshot">The metadata, checked.</param>
/// <param name="Began">A time before it was taken.</param>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="Version">Of the program of a node.</param>
/// <param name="ClusterFile">Empty if there is none.</param>
public sealed record BackupMoment(
    SnapshotFile Snapshot, DateTimeOffset Began, string Cluster, string Version, ReadOnlyMemory<byte> ClusterFile);
