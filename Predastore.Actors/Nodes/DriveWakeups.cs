namespace Predastore.Actors.Nodes;

/// <summary>
/// Says when a file that can wait may be read or written without waking a drive. <see cref="BootCounts"/> writes to a data disk
/// every minute while the store changes, and rarely while it is idle, so the moment after such a write is free. Thread-safe.
/// </summary>
/// <param name="disks">The directories of the data disks.</param>
/// <param name="replica">The directory of the metadata replica, whose drive never sleeps; null if the node has none.</param>
/// <param name="fileSystemOf">Names the file system of a directory.</param>
public sealed class DriveWakeups(Func<IEnumerable<string>> disks, string? replica, Func<string, string> fileSystemOf)
{
    private readonly Dictionary<string, TaskCompletionSource> _next = [];

    /// <summary>Completes when the drive of a directory is known to be awake. It may block on a file system that hangs.</summary>
    public Task WhenAwake(string directory)
    {
        string own = fileSystemOf(directory);
        string[] all = [.. disks()], beside = [.. all.Where(disk => fileSystemOf(disk) == own)];
        if (all.Length == 0 || (beside.Length == 0 && replica is not null && fileSystemOf(replica) == own))
            return Task.CompletedTask;

        // Any other file system may be a partition or a dataset on a data disk.
        return NextWrite(beside.Length > 0 ? beside[0] : "");
    }

    /// <summary>Says that the data disk in this directory has just been written to.</summary>
    public void Written(string disk)
    {
        lock (_next)
        {
            foreach (string key in (string[])[disk, ""])
            {
                if (_next.Remove(key, out TaskCompletionSource? waiting))
                    waiting.SetResult();
            }
        }
    }

    // The empty key stands for any disk.
    private Task NextWrite(string disk)
    {
        lock (_next)
        {
            _next.TryAdd(disk, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return _next[disk].Task;
        }
    }
}
