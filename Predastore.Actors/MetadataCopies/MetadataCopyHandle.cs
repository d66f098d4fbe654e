using Predastore.Actors.Backups.Repositories;

namespace Predastore.Actors.MetadataCopies;

/// <summary>What a running node does with a copy. The state only moves forward.</summary>
internal enum MetadataCopyState
{
    /// <summary>Not yet compared with the running metadata, and so neither continued nor deleted.</summary>
    Found,

    /// <summary>Receives new log entries.</summary>
    Following,

    /// <summary>Receives nothing more, and waits until it may be deleted.</summary>
    Stopped,
}

/// <summary>A copy on a disk of the running node.</summary>
internal sealed class MetadataCopyHandle(MetadataCopyDisk disk, MetadataCopy stored)
{
    public MetadataCopyDisk Disk => disk;

    public MetadataCopy Stored => stored;

    public MetadataCopyState State { get; set; }

    /// <summary>Set while the state is <see cref="MetadataCopyState.Following"/>.</summary>
    public RowsKey? Key { get; set; }

    /// <summary>True if it had every change at the end of the last round.</summary>
    public bool HasCaughtUp { get; set; }

    public bool IsHealthy => State == MetadataCopyState.Following && stored is { IsUnfinished: false, Damage: null };

    public bool IsCurrent => IsHealthy && HasCaughtUp;
}
