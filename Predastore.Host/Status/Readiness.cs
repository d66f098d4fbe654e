namespace Predastore.Host.Status;

/// <summary>
/// What a node tells load balancers, and whether there are any: who goes on asking after the answer was yes sends requests by it, and has to
/// hear of a stop before the door closes. Thread-safe.
/// </summary>
internal sealed class Readiness(TimeProvider time)
{
    // Load balancers ask every few seconds; some every half minute.
    private static readonly TimeSpan AskedWithin = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new();
    private long? _last;
    private long? _lastButOne;
    private volatile bool _stopping;

    /// <summary>True from the moment the node stops.</summary>
    public bool IsStopping => _stopping;

    /// <summary>True if somebody was told that the node is ready, and has asked again since.</summary>
    public bool IsWatched
    {
        get
        {
            lock (_lock)
                return _lastButOne is { } asked && time.GetElapsedTime(asked) <= AskedWithin;
        }
    }

    /// <summary>The answer to somebody who asks.</summary>
    public bool Tell(bool ready)
    {
        if (_stopping || !ready)
            return false;
        lock (_lock)
            (_lastButOne, _last) = (_last, time.GetTimestamp());
        return true;
    }

    /// <summary>The node stops: the answer is no from now on.</summary>
    public void Stop() => _stopping = true;
}
