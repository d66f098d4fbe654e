namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>
/// Tells whether the disk of a replica works, without touching it. An error counts for a few seconds, so the replica is back in
/// service once its I/O has stopped failing. Thread-safe.
/// </summary>
internal sealed class ReplicaHealth(TimeProvider time)
{
    public static readonly TimeSpan HungAfter = TimeSpan.FromSeconds(10), ErrorLasts = TimeSpan.FromSeconds(6);

    private readonly Lock _lock = new();
    private (string Why, long At)? _error;
    private volatile string? _fault;
    private volatile bool _isHung;

    /// <summary>What is wrong with the disk; null if it works.</summary>
    public string? Fault => _fault;

    public bool IsHung => _isHung;

    public void Fail(string why)
    {
        lock (_lock)
            _error = (_fault = why, time.GetTimestamp());
    }

    /// <summary>Call this regularly, with the time for which the oldest I/O call has been running.</summary>
    public void Update(TimeSpan waited)
    {
        lock (_lock)
        {
            if (_error is { } error && time.GetElapsedTime(error.At) >= ErrorLasts)
                _error = null;
            _isHung = waited >= HungAfter;
            _fault = _isHung ? $"no response for more than {HungAfter.TotalSeconds:0} seconds" : _error?.Why;
        }
    }
}
