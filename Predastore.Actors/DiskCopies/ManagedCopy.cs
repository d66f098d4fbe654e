using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.DiskCopies;

/// <summary>What a running node does with a copy. The state only moves forward.</summary>
internal enum CopyState
{
    /// <summary>Not yet compared with the running metadata, and so neither continued nor deleted.</summary>
    Found,

    /// <summary>Receives new log entries.</summary>
    Following,

    /// <summary>Receives nothing more, and waits until it may be deleted.</summary>
    Stopped,
}

/// <summary>A copy on a disk of the running node.</summary>
internal sealed class ManagedCopy(CopyDisk disk, StoredCopy stored)
{
    public CopyDisk Disk => disk;

    public StoredCopy Stored => stored;

    public CopyState State { get; set; }

    /// <summary>Set while the state is <see cref="CopyState.Following"/>.</summary>
    public RowsKey? Key { get; set; }

    /// <summary>True if it had every change at the end of the last round.</summary>
    public bool HasCaughtUp { get; set; }

    public bool IsHealthy => State == CopyState.Following && stored is { IsUnfinished: false, Damage: null };

    public bool IsCurrent => IsHealthy && HasCaughtUp;
}
