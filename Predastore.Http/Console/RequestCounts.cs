using Predastore.Actors.Nodes;

namespace Predastore.Http.Console;

/// <summary>Counts the S3 requests of one node since its start, for the history. It takes no lock. Thread-safe.</summary>
public sealed class RequestCounts(TimeProvider time)
{
    private const int ClientLeft = 499;

    private readonly ulong _run = (ulong)Random.Shared.NextInt64();
    private readonly long _startedAt = time.GetTimestamp();
    private readonly ulong[] _latencies = new ulong[LatencyBoundsMs.Length];
    private ulong _refused, _failed, _receivedBytes, _sentBytes;

    /// <summary>The upper bounds of the latency classes; the last takes all the rest. Stored samples rely on them.</summary>
    public static ReadOnlySpan<double> LatencyBoundsMs
        => [0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 30_000, 60_000];

    public void Add(int status, TimeSpan latency, long receivedBytes, long sentBytes)
    {
        int at = 0;
        while (at < _latencies.Length - 1 && latency.TotalMilliseconds > LatencyBoundsMs[at])
            at++;
        Interlocked.Increment(ref _latencies[at]);
        if (status >= 500)
            Interlocked.Increment(ref _failed);
        else if (status is >= 400 and not ClientLeft)
            Interlocked.Increment(ref _refused);
        if (receivedBytes > 0)
            Interlocked.Add(ref _receivedBytes, (ulong)receivedBytes);
        if (sentBytes > 0)
            Interlocked.Add(ref _sentBytes, (ulong)sentBytes);
    }

    public RequestTotals Totals()
    {
        var figures = new RequestFigures
        {
            Refused = Volatile.Read(ref _refused),
            Failed = Volatile.Read(ref _failed),
            ReceivedBytes = Volatile.Read(ref _receivedBytes),
            SentBytes = Volatile.Read(ref _sentBytes),
        };
        for (int at = 0; at < _latencies.Length; at++)
        {
            figures.Latencies.Add(Volatile.Read(ref _latencies[at]));
            figures.Requests += figures.Latencies[at];
        }

        return new() { Run = _run, UptimeMs = (long)time.GetElapsedTime(_startedAt).TotalMilliseconds, Figures = figures };
    }
}
