using System.Diagnostics;

namespace Predastore.Actors.Tracing;

/// <summary>
/// Traces the requests of one node while somebody wants slow ones. When such a request has ended, the tracer asks the nodes of its disks for their
/// part. Requests never wait for that. Thread-safe.
/// </summary>
public sealed class Tracer
{
    private const int CompletingMax = 32;

    private readonly uint _node;
    private readonly Func<uint, DiskQuestion, Task<DiskAnswer?>> _askDisk;
    private volatile SlowListener? _slow;
    private int _completing;

    /// <param name="node">This node.</param>
    /// <param name="askDisk">Asks the node of a storage id; null if it does not answer.</param>
    /// <param name="time">Clock of the watches.</param>
    internal Tracer(uint node, Func<uint, DiskQuestion, Task<DiskAnswer?>> askDisk, TimeProvider time)
        => (_node, _askDisk, Disks, Watches) = (node, askDisk, new DiskTraces(node), new TraceWatches(time));

    internal DiskTraces Disks { get; }

    internal TraceWatches Watches { get; }

    internal bool IsOn => _slow is not null || Watches.Any;

    /// <summary>From now on, tells of each request that takes this long or longer.</summary>
    public void Listen(TimeSpan limit, Action<TracedRequest> tell) => _slow = new SlowListener(limit.TotalMilliseconds, tell);

    /// <summary>Begins the trace of the caller's request, and makes it the current one; null while nobody wants traces.</summary>
    public RequestTrace? Begin() => IsOn ? RequestTrace.Current = new RequestTrace() : null;

    /// <summary>Ends a trace. It calls <paramref name="describe"/> only if somebody wants the request.</summary>
    public void End(RequestTrace trace, uint status, Func<TracedRequest> describe)
    {
        trace.End();
        double durationMs = trace.MsAt(Stopwatch.GetTimestamp());
        SlowListener? slow = _slow is { } listener && durationMs >= listener.LimitMs ? listener : null;
        if (!Watches.Want(durationMs, status) && slow is null)
            return;
        TracedRequest request = describe();
        (request.Node, request.Status, request.DurationMs) = (_node, status, durationMs);
        if (slow is not null || Watches.Want(request))
            _ = CompleteAsync(trace, request, slow);
    }

    private async Task CompleteAsync(RequestTrace trace, TracedRequest request, SlowListener? slow)
    {
        List<TraceSpan> spans = [.. trace.Spans(_node, trace.Begun)];
        try
        {
            // If all requests are slow, questions about each would slow the cluster down further.
            if (Interlocked.Increment(ref _completing) <= CompletingMax)
            {
                TraceSpan[][] disks = await Task.WhenAll(trace.Marks().GroupBy(mark => mark.StorageId, mark => mark.Mark).Select(marks => AskAsync(trace, marks)))
                    .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                spans.AddRange(disks.SelectMany(disk => disk));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _completing);
        }

        request.Spans.AddRange(spans.OrderBy(span => span.StartMs));
        Watches.Add(request);
        slow?.Tell(request);
    }

    private async Task<TraceSpan[]> AskAsync(RequestTrace trace, IGrouping<uint, ulong> marks)
    {
        long asked = Stopwatch.GetTimestamp();
        if (await _askDisk(marks.Key, new DiskQuestion { Marks = { marks } }).ConfigureAwait(false) is not { } answer)
            return [];

        // The other node answered about half-way through the exchange.
        double shift = (trace.MsAt(asked) + trace.MsAt(Stopwatch.GetTimestamp())) / 2;
        return [.. answer.Spans.Select(span => new TraceSpan(span) { StartMs = Math.Max(0, span.StartMs + shift), EndMs = Math.Max(0, span.EndMs + shift) })];
    }

    private sealed record SlowListener(double LimitMs, Action<TracedRequest> Tell);
}
