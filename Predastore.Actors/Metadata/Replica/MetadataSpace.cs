using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// Tells whether the disk of a replica has space for more metadata. Below the reserve the replica accepts only commands that free space or keep the
/// cluster working. If the journal filled the disk, the replica would stop, and nobody could delete anything. Thread-safe.
/// </summary>
public sealed class MetadataSpace(IDisk disk, string folder, TimeProvider time)
{
    // An inline object in the journal, the state, the copies and the room to compact them, with a wide margin.
    private const long CommandBytesMax = 64 << 10, CommandsPerMeasurementMin = 16;

    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2), WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private DiskSpace _last;
    private long _asked, _usesLeft;

    /// <summary>Names the file system, as <see cref="MountTable.FileSystemOf"/> does.</summary>
    public string FileSystem => field ??= MountTable.Read().FileSystemOf(folder);

    /// <summary>At most two seconds old, and newer if the commands since then could have used up the room.</summary>
    public SpaceBudget Budget
    {
        get
        {
            lock (_lock)
            {
                if (--_usesLeft >= 0 && time.GetElapsedTime(_asked) < Fresh)
                    return new SpaceBudget(_last);
            }

            return new SpaceBudget(Measure());
        }
    }

    /// <summary>True while new objects fit. A disk that cannot be asked has room.</summary>
    public bool HasRoom => Budget.Allows(SpaceUse.Metadata);

    /// <summary>The space now; zeros if the disk fails, and the last result while it hangs.</summary>
    public DiskSpace Measure()
    {
        DiskQueue.Of(folder).Share(this, Ask, WaitMax).Wait(WaitMax);
        lock (_lock)
            return _last;
    }

    /// <summary>
    /// True for a step of a rewind restore while it fits. It may use room that uploads must leave. A step can write megabytes, so
    /// the disk is measured for each. A replica with plenty of space exempts nothing, because it would fill the smaller disks.
    /// </summary>
    public bool Exempts(Command command) => command.ChangeRewind is not null && new SpaceBudget(Measure()) is var budget
        && budget.Allows(SpaceUse.Maintenance) && !budget.Allows(SpaceUse.Garbage);

    /// <summary>True for commands that only add: uploads, tags, grants and buckets. Deleting, healing and membership are never refused.</summary>
    public static bool Grows(Command command) => command.OpCase is Command.OpOneofCase.PutVersion or Command.OpOneofCase.PutPart
        or Command.OpOneofCase.CreateUpload or Command.OpOneofCase.CompleteUpload or Command.OpOneofCase.CreateBucket
        or Command.OpOneofCase.RenameKey or Command.OpOneofCase.ReportReads
        || command.UpdateVersion is { Tags.Count: > 0 } or { Acl: not ("" or "private") } or { Grants.Items.Count: > 1 }
        || command.ChangeRewind is { Restore: not null } or { HasAdvance: true }
        || command.MergeOffer?.Items.Any(item => item.Version is not null) == true;

    private DiskSpace Ask()
    {
        DiskSpace space = default;
        try
        {
            space = disk.Space(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Ignore the error, because the next write reports it.
        }

        long commands = Math.Max(CommandsPerMeasurementMin, new SpaceBudget(space).Room(SpaceUse.Metadata) / CommandBytesMax);
        lock (_lock)
            (_last, _asked, _usesLeft) = (space, time.GetTimestamp(), commands);
        return space;
    }
}
