using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.History;

/// <summary>Where a replica keeps the entries that its journal has dropped.</summary>
/// <param name="Disk">Has the replica's folder.</param>
/// <param name="ReplicaFolder">The history is the folder <see cref="FolderName"/> in it.</param>
/// <param name="Limits">How much is kept.</param>
public sealed record HistorySettings(IDisk Disk, string ReplicaFolder, HistoryLimits Limits)
{
    /// <summary>Name of the folder. It is a cache, so a copy of the replica may leave it out.</summary>
    public const string FolderName = "history";

    /// <summary>A test makes blocks smaller.</summary>
    internal int BlockBytes { get; init; } = HistoryFile.BlockBytes;
}
