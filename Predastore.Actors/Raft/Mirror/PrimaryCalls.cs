using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// Nothing can cancel a call to a disk that hangs. So while another member could take over, calls to the primary run on another
/// thread, and their caller stops waiting once the primary is dropped. Such a call must touch no other place. Thread-safe.
/// </summary>
internal sealed class PrimaryCalls(MirrorSet set, MirrorPlace place, TimeSpan patience) : IDisposable
{
    // The wait is counted in steps, because a machine that stands still says nothing about its disks.
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    private readonly SerialThread _execute = new("metadata-apply"), _write = new("metadata-write");

    /// <summary>Runs a stage of a batch, and drops the primary if that takes too long.</summary>
    public void RunShort(ApplyStage stage, Action work)
        => Run(work, (stage == ApplyStage.Write ? _write : _execute).Start, patience);

    /// <summary>Runs work that may take long. The journal finds out whether the disk hangs.</summary>
    public void RunLong(Action work) => Run(work, place.Queue.Call, TimeSpan.MaxValue);

    public void Dispose()
    {
        _execute.Dispose();
        _write.Dispose();
    }

    private void Run(Action work, Func<Action, Task> start, TimeSpan limit)
    {
        if (set.Members is [var only] && only == place)
        {
            work();
            return;
        }

        if (place.IsStuck)
            throw Dropped();
        Task running = start(work);

        // Task.Wait would spin first, which costs more than most of this work.
        using var done = new ManualResetEventSlim(false, spinCount: 0);
        _ = running.ContinueWith(_ => done.Set(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        for (TimeSpan waited = Step; !done.Wait(Step); waited += Step)
        {
            if (!set.Members.Contains(place) || (waited >= limit && set.DropHung(place, running)))
            {
                _ = place.Outcome(running);
                throw Dropped();
            }
        }

        running.GetAwaiter().GetResult();
    }

    private KvException Dropped() => new(KvFailure.Io, $"the copy of the metadata in {place.Folder} is no longer in use");
}
