namespace Predastore.Actors.Hosting.Partitions;

/// <summary>Shows the partition keepers of a node as one job. Thread-safe.</summary>
internal sealed class PartitionStates(TimeProvider time)
{
    // A keeper also fails once when a disk or a peer goes away under it.
    private const int FailuresMin = 3;

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (bool IsRunning, int Failures)> _keepers = [];
    private JobState _all = new("upkeep of partitions", JobPlace.EachNode);

    /// <summary>Keepers that have stopped on this node.</summary>
    public long Stops { get; private set; }

    public JobState State()
    {
        lock (_lock)
        {
            return _all with
            {
                Phase = _keepers.Values.Any(keeper => keeper.IsRunning) ? JobState.Running : JobState.Idle,
                IsFailing = _keepers.Values.Any(keeper => keeper.Failures >= FailuresMin),
                Round = new JobRound(default) { Progress = new($"owns {_keepers.Count} of {PartitionProtocol.Partitions}") },
            };
        }
    }

    public void Began(object keeper)
    {
        lock (_lock)
            _keepers[keeper] = (true, _keepers.GetValueOrDefault(keeper).Failures);
    }

    public void Ended(object keeper, int partition, Exception? error)
    {
        lock (_lock)
        {
            // A round with much to heal reaches its deadline, and the next one goes on.
            _keepers[keeper] = (false, error is null or TimeoutException ? 0 : _keepers[keeper].Failures + 1);
            _all = _all.After(error is null ? null : $"partition {partition}: {error.Message}", time);
        }
    }

    public void Stopped(object keeper)
    {
        lock (_lock)
        {
            _keepers.Remove(keeper);
            Stops++;
        }
    }
}
