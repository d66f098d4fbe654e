using System.Collections.Concurrent;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// A folder that has a copy of the replica, or can get one. It has a thread, so that all disks sync at the same time, and
/// the others can go on without one that hangs.
/// </summary>
/// <param name="folder">The folder.</param>
/// <param name="disk">The folder of the storage disk that it lies on; null if it lies on none.</param>
internal sealed class MirrorPlace(string folder, string? disk) : IDisposable
{
    private readonly SerialThread _thread = new("metadata-copy");
    private readonly Lock _lock = new();
    private volatile Task _abandoned = Task.CompletedTask;

    public string Folder => folder;

    public string? Disk => disk;

    /// <summary>The name in its stamp; 0 while it gets no stamps.</summary>
    public ulong Id { get; set; }

    /// <summary>Why it has lost its copy, or got none; null while it has one.</summary>
    public string? Trouble { get; set; }

    /// <summary>True if its copy is damaged or has lost its stamp. It is then quarantined before it is rebuilt.</summary>
    public bool IsSuspect { get; set; }

    /// <summary>For each of its states, the tables that are known to equal those of the primary.</summary>
    public ConcurrentDictionary<string, HashSet<string>> SameTables { get; set; } = [];

    /// <summary>True while work runs that nobody waits for any more. Until it ends the place gets no other.</summary>
    public bool IsStuck => !_abandoned.IsCompleted;

    /// <summary>Runs long work, which must not hold up that of <see cref="Start"/>.</summary>
    public DiskQueue Queue => DiskQueue.Of(folder);

    public string this[string relative] => Path.Combine(folder, relative);

    /// <summary>Runs short work on the thread of the place, behind all earlier work.</summary>
    public Task Start(Action work) => _thread.Start(work);

    /// <summary>The error of work that has ended, or null. Work that still runs is given up, and counts as failed.</summary>
    public Exception? Outcome(Task work)
    {
        if (work.IsCompleted)
            return work.Exception?.InnerException;
        lock (_lock)
            _abandoned = Task.WhenAll(_abandoned, work).ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
        return new IOException($"{folder} does not respond");
    }

    public void Dispose() => _thread.Dispose();
}
