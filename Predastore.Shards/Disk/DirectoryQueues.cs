using System.Collections.Concurrent;

namespace Predastore.Shards.Disk;

/// <summary>
/// One <see cref="DiskQueue"/> for each directory and drive. Calls to a dead drive may never return, and must not keep their
/// queue from the drive that is mounted in its place. So the mount of a directory is watched while its queue stays busy, and
/// another mount gets another queue. An idle directory costs nothing. Thread-safe.
/// </summary>
/// <param name="mountOf">Names the mount that has a path, without a call to any drive.</param>
/// <param name="time">The clock.</param>
internal sealed class DirectoryQueues(Func<string, string> mountOf, TimeProvider time)
{
    // Twice the long calls that one directory can have at once, such as scrubs and mirror transfers, so short ones never wait.
    internal const int ThreadsMax = 16;

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Entry> _entries = [];

    public DiskQueue Of(string directory)
    {
        Entry entry = _entries.GetOrAdd(directory, static (path, clock) => new Entry(new(path, ThreadsMax, clock)), time);
        lock (entry)
        {
            if (entry.Queue.BusySince is not { } since || time.GetElapsedTime(Math.Max(since, entry.LookedAt)) < LookInterval)
                return entry.Queue;
            (string mount, (long Since, string Mount)? before) = (mountOf(directory), entry.Seen);
            (entry.Seen, entry.LookedAt) = ((since, mount), time.GetTimestamp());

            // The old queue keeps what waits in it, because that work was meant for the old drive.
            if (before?.Since == since && before.Value.Mount != mount)
                (entry.Queue, entry.Seen) = (new DiskQueue(directory, ThreadsMax, time), null);
            return entry.Queue;
        }
    }

    private sealed class Entry(DiskQueue queue)
    {
        public DiskQueue Queue { get; set; } = queue;

        /// <summary>The mount during one busy time of the queue.</summary>
        public (long Since, string Mount)? Seen { get; set; }

        public long LookedAt { get; set; }
    }
}
