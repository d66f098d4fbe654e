using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Requests;

/// <summary>
/// What one user, account or bucket may still use on this node. Unused requests and bytes of one second can be used later. Transfers are slowed
/// down to the limit, and new requests are refused while those under way owe the bytes of more than a second. Thread-safe.
/// </summary>
internal sealed class Rate(TimeProvider time)
{
    private const double BurstSeconds = 1;

    // A client that gets nothing for longer takes the connection for dead.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly TokenBucket _requests = new(time), _bytes = new(time);
    private double _bytesPerSecond;

    private TimeSpan Debt => _bytes.Take(0, _bytesPerSecond, BurstSeconds);

    /// <summary>Takes one request; false if there is none left.</summary>
    /// <param name="limits">Of the whole cluster.</param>
    /// <param name="nodes">They share the limits.</param>
    public bool TryBegin(RequestLimits limits, int nodes)
    {
        _bytesPerSecond = (double)limits.Bytes / nodes;

        // The share of a node can be less than one request a second.
        double requests = (double)limits.Requests / nodes;
        return Debt.TotalSeconds <= BurstSeconds && _requests.TryTake(requests, Math.Max(1, requests * BurstSeconds));
    }

    /// <summary>Takes bytes that were transferred, and ends when the transfer may go on.</summary>
    public Task PayAsync(long bytes, CancellationToken cancel)
    {
        _bytes.Take(bytes, _bytesPerSecond, BurstSeconds);
        return Debt is { Ticks: > 0 } debt ? Task.Delay(debt < WaitMax ? debt : WaitMax, time, cancel) : Task.CompletedTask;
    }
}
