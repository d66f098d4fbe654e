namespace Predastore.Shards.Transport;

/// <summary>
/// Limits how often an unreachable peer is dialled. So requests to a dead node fail at once, and do not each wait for a dial timeout. Thread-safe.
/// </summary>
internal sealed class DialBackoff(TransportOptions options)
{
    private readonly Lock _lock = new();
    private readonly GrowingPause _pause = new(options.BackoffMin, options.BackoffMax, options.Time);
    private string _reason = "";

    /// <summary>True while the last failed dial is too recent.</summary>
    public bool IsOn
    {
        get
        {
            lock (_lock) return _pause.IsOn;
        }
    }

    /// <summary>Fails at once while the last failed dial is too recent.</summary>
    /// <exception cref="TransportException">With the reason of that failure.</exception>
    public void ThrowIfTooEarly(Peer peer)
    {
        lock (_lock)
        {
            if (_pause.IsOn)
                throw new TransportException($"{peer} could not be reached a moment ago: {_reason}");
        }
    }

    /// <summary>A dial has failed. Dials that ran at the same time count as one.</summary>
    public void Failed(string reason)
    {
        lock (_lock)
        {
            if (_pause.Fail()) _reason = reason;
        }
    }

    /// <summary>The peer has answered.</summary>
    public void Succeeded()
    {
        lock (_lock) _pause.Succeed();
    }
}
