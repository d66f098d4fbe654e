using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Replication;

/// <summary>Why a replication stream needs a worker. Each reason has its own workers, so none waits for another.</summary>
internal enum StreamNeed
{
    /// <summary>It has changes to send.</summary>
    Backlog,

    /// <summary>It has failed, or has a scan, a comparison or rows to remove.</summary>
    Upkeep,

    /// <summary>It is idle.</summary>
    Heartbeat,
}

/// <summary>The workers of one remote for one need, and the streams that wait for them. Not thread-safe.</summary>
/// <param name="need">Decides how many workers there are.</param>
/// <param name="start">Runs a worker.</param>
internal sealed class WorkerLane(StreamNeed need, Func<ReplicationStreamRow, ReplicationSchedule, Task> start)
{
    // A worker mostly waits for round trips. Each holds a page of its backlog.
    private readonly int _workersMax = need switch
    {
        StreamNeed.Backlog => MachineLimits.Current.Scaled(64, least: 16),
        StreamNeed.Upkeep => 16,
        _ => 4,
    };

    private readonly List<ReplicationSchedule> _started = [];
    private Queue<(ReplicationStreamRow Row, ReplicationSchedule Schedule)> _waiting = [];

    public IReadOnlyList<ReplicationSchedule> Started => _started;

    public IEnumerable<Task> Workers => _started.Select(schedule => schedule.Worker);

    /// <summary>True if a worker that ends should be replaced before the next poll. Heartbeats have no hurry.</summary>
    public bool WantsRefill => _waiting.Count > 0 && need != StreamNeed.Heartbeat;

    /// <summary>Forgets the waiting streams and the ended workers. It throws what a worker has not handled.</summary>
    public async Task ResetAsync()
    {
        _waiting.Clear();
        while (_started.FindIndex(schedule => schedule.Worker.IsCompleted) is var index and >= 0)
        {
            await _started[index].Worker.ConfigureAwait(false);
            _started.RemoveAt(index);
        }
    }

    /// <summary>Queues the streams of a poll. Those whose last worker started longest ago go first.</summary>
    public void Serve(IEnumerable<(ReplicationStreamRow Row, ReplicationSchedule Schedule)> streams)
    {
        _waiting = new(streams.OrderBy(one => one.Schedule.WorkerStartedAt));
        Fill();
    }

    /// <summary>Replaces the workers that have succeeded. A failed one stays until the next poll, to limit retries.</summary>
    public void Refill()
    {
        _started.RemoveAll(schedule => schedule.Worker.IsCompletedSuccessfully && !schedule.IsBackingOff);
        Fill();
    }

    private void Fill()
    {
        while (_started.Count < _workersMax && _waiting.Count > 0)
        {
            (ReplicationStreamRow stream, ReplicationSchedule next) = _waiting.Dequeue();
            next.StartWorker(() => start(stream, next));
            _started.Add(next);
        }

        _started.ForEach(schedule => schedule.OthersAreWaiting = _waiting.Count > 0);
    }
}
