using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// Tells whether the disk of a replica has space for more metadata. Below the reserve the replica accepts only commands that free space or keep the
/// cluster working. If the journal filled the disk, the replica would stop, and nobody could delete anything. Thread-safe.
/// </summary>
public sealed class MetadataSpace(IDisk disk, string folder, TimeProvider time)
{
    /// <summary>Share of the file system that is kept.</summary>
    public const double ReservePercent = 5;

    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private long? _asked;
    private bool _hasRoom = true;

    /// <summary>Names the file system, as <see cref="MountTable.FileSystemOf"/> does.</summary>
    public string FileSystem => field ??= MountTable.Read().FileSystemOf(folder);

    /// <summary>The size and free space of the file system now; zeros if it cannot be asked.</summary>
    public DiskSpace Measure()
    {
        try
        {
            return disk.Space(folder);
        }
        catch (IOException)
        {
            // Ignore the error, because the next write reports it.
            return new DiskSpace(0, 0);
        }
    }

    /// <summary>True while more than the reserve is free; at most two seconds old. A disk that cannot be asked has room.</summary>
    public bool HasRoom
    {
        get
        {
            lock (_lock)
            {
                if (_asked is { } last && time.GetElapsedTime(last) < Fresh)
                    return _hasRoom;
                _asked = time.GetTimestamp();
                DiskSpace space = Measure();
                _hasRoom = space.FreeBytes * 100.0 >= space.TotalBytes * ReservePercent;
                return _hasRoom;
            }
        }
    }

    /// <summary>True for commands that only add: uploads, tags, grants and buckets. Deleting, healing and membership are never refused.</summary>
    public static bool Grows(Command command) => command.OpCase is Command.OpOneofCase.PutVersion or Command.OpOneofCase.PutPart
        or Command.OpOneofCase.CreateUpload or Command.OpOneofCase.CompleteUpload or Command.OpOneofCase.CreateBucket
        or Command.OpOneofCase.RenameKey
        || command.UpdateVersion is { Tags.Count: > 0 } or { Acl: not ("" or "private") } or { Grants.Items.Count: > 1 }
        || command.ChangeRewind is { Restore: not null } or { HasAdvance: true }
        || command.MergeOffer?.Items.Any(item => item.Version is not null) == true;
}
