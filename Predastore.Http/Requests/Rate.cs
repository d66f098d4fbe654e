using Predastore.Actors.Metadata;

namespace Predastore.Http.Requests;

/// <summary>
/// What one user, account or bucket may still use on this node. Unused requests and bytes of one second can be used later. Transfers are slowed
/// down to the limit, and new requests are refused while those under way owe the bytes of more than a second. Thread-safe.
/// </summary>
internal sealed class Rate(TimeProvider time)
{
    // A client that gets nothing for longer takes the connection for dead.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private double _requestsPerSecond;
    private double _bytesPerSecond;
    private double _requests = double.MaxValue;
    private double _bytes = double.MaxValue;
    private long _filledAt = time.GetTimestamp();

    /// <summary>True if nothing was used for a while, so that a new one would say the same.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                Fill();
                return (_requestsPerSecond == 0 || _requests >= RequestsMax) && _bytes >= _bytesPerSecond;
            }
        }
    }

    // The share of a node can be less than one request a second.
    private double RequestsMax => Math.Max(1, _requestsPerSecond);

    /// <summary>Takes one request; false if there is none left.</summary>
    /// <param name="limits">Of the whole cluster.</param>
    /// <param name="nodes">They share the limits.</param>
    public bool TryBegin(RequestLimits limits, int nodes)
    {
        lock (_lock)
        {
            (_requestsPerSecond, _bytesPerSecond) = ((double)limits.Requests / nodes, (double)limits.Bytes / nodes);
            Fill();
            if ((_requestsPerSecond > 0 && _requests < 1) || (_bytesPerSecond > 0 && _bytes < -_bytesPerSecond))
                return false;
            _requests -= 1;
            return true;
        }
    }

    /// <summary>Takes bytes that were transferred, and ends when the transfer may go on.</summary>
    public Task PayAsync(long bytes, CancellationToken cancel)
        => Pay(bytes) is var rest && rest > TimeSpan.Zero ? Task.Delay(rest, time, cancel) : Task.CompletedTask;

    private TimeSpan Pay(long bytes)
    {
        lock (_lock)
        {
            Fill();
            if (_bytesPerSecond == 0)
                return TimeSpan.Zero;
            _bytes -= bytes;
            return _bytes >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(Math.Min(-_bytes / _bytesPerSecond, WaitMax.TotalSeconds));
        }
    }

    private void Fill()
    {
        long now = time.GetTimestamp();
        double seconds = time.GetElapsedTime(_filledAt, now).TotalSeconds;
        _filledAt = now;
        _requests = Math.Min(_requests + (seconds * _requestsPerSecond), RequestsMax);
        _bytes = Math.Min(_bytes + (seconds * _bytesPerSecond), _bytesPerSecond);
    }
}
