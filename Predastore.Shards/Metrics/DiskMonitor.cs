using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>The health, threads and metrics of one data disk. Thread-safe.</summary>
public sealed class DiskMonitor(DiskMetrics.OfStorage metrics, DiskThreads threads)
{
    public DiskHealth Health { get; } = new();

    public DiskThreads Threads => threads;

    internal DiskMetrics.OfStorage Metrics => metrics;

    internal T Watch<T>(string path, Func<T> call)
    {
        using RunningCalls.Running running = Health.Calls.Begin();
        try
        {
            return call();
        }
        catch (Exception error) when (Note(error, path, 0))
        {
            throw;
        }
    }

    internal void Watch(string path, Action call) => Watch(path, () =>
    {
        call();
        return true;
    });

    /// <summary>An exception filter that always returns false.</summary>
    internal bool Note(Exception error, string path, long offset)
    {
        if (error is IOException io && (io is DiskFullException || DiskHealth.IsDriveFault(io)))
            metrics.Failed(io);
        Health.NoteError(error, path, offset);
        return false;
    }
}
