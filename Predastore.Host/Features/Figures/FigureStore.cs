using Predastore.Actors.Nodes;
using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// The samples of this node. Memory has all of them, so no query reads a disk, and a disk that is full, hung or asleep only
/// delays their saving. Nothing is written before the file has been read, or it would overwrite older samples. Thread-safe.
/// </summary>
/// <param name="file">Keeps them across restarts.</param>
/// <param name="queue">Runs the calls to its disk.</param>
internal sealed class FigureStore(FigureFile file, DiskQueue queue)
{
    private readonly Lock _lock = new();
    private FigureRing _ring = new();
    private bool _isLoaded;
    private Task _syncing = Task.CompletedTask;

    public bool HasUnsaved
    {
        get
        {
            lock (_lock)
                return _ring.HasUnsaved;
        }
    }

    public void Add(FigureSample sample)
    {
        lock (_lock)
            _ring.Add(sample);
    }

    public List<FigureSample> Between(long sinceMs, long untilMs)
    {
        lock (_lock)
            return [.. _ring.Samples.Where(sample => sample.StartMs >= sinceMs && sample.StartMs < untilMs)];
    }

    /// <summary>Reads the file unless that is done, and optionally writes what it lacks. A hung disk holds one call.</summary>
    public Task SyncAsync(bool writes)
    {
        lock (_lock)
            return _syncing.IsCompleted ? _syncing = queue.Start(() => Sync(writes)) : _syncing;
    }

    private void Sync(bool writes)
    {
        FigureRing? stored = _isLoaded ? null : file.Load();
        FigureRecord[] records;
        lock (_lock)
        {
            foreach (FigureSample sample in stored is null ? [] : _ring.Samples)
                stored!.Add(sample);
            (_ring, _isLoaded) = (stored ?? _ring, true);
            records = writes ? _ring.TakeUnsaved() : [];
        }

        try
        {
            if (records.Length > 0)
                file.Save(records);
        }
        catch
        {
            lock (_lock)
                _ring.MarkUnsaved(records);
            throw;
        }
    }
}
