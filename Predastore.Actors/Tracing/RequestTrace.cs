using System.Diagnostics;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Tracing;

/// <summary>The phases of one request. Times are timestamps of <see cref="Stopwatch"/>. Thread-safe.</summary>
public sealed class RequestTrace
{
    /// <summary>Reads and writes of shards that the nodes of their disks are asked about: the newest ones.</summary>
    internal const int MarksMax = 512;

    private const int SpansMax = 256;

    private static readonly AsyncLocal<RequestTrace?> Ambient = new();

    private readonly List<TraceSpan> _spans = [];
    private readonly Queue<(uint StorageId, ulong Mark)> _marks = [];
    private bool _ended;

    /// <summary>The trace of the request that the caller works for; null while nobody traces. It does not follow into actors and stream stages.</summary>
    public static RequestTrace? Current
    {
        get => Ambient.Value;
        internal set => Ambient.Value = value;
    }

    /// <summary>When the request came.</summary>
    public long Begun { get; } = Stopwatch.GetTimestamp();

    /// <summary>The reason of the last denial, for administrators.</summary>
    public string? Denial { get; set; }

    /// <summary>The access key that a request named, if its authentication failed.</summary>
    public string? RejectedKey { get; set; }

    /// <summary>Begins a phase of the current request, if it is traced.</summary>
    public static Phase? Begin(string name, uint storageId = 0) => Current?.Time(name, storageId);

    /// <summary>Begins a phase.</summary>
    public Phase Time(string name, uint storageId = 0) => new(this, name, storageId, Stopwatch.GetTimestamp());

    /// <summary>Adds a phase that has ended.</summary>
    public void Add(string name, long from, long to, uint storageId = 0)
    {
        double start = MsAt(from), end = Math.Max(start, MsAt(to));
        lock (_spans)
        {
            // A task that the request has started, such as a connection, may outlive it.
            if (!_ended)
                Merge(_spans, new TraceSpan { Name = name, Storage = storageId, StartMs = start, EndMs = end, BusyMs = end - start, Count = 1 });
        }
    }

    /// <summary>Adds a span to the one of the same phase, so that a large object has no more spans than a small one.</summary>
    internal static void Merge(IList<TraceSpan> spans, TraceSpan span)
    {
        if (spans.FirstOrDefault(known => (known.Name, known.Node, known.Storage) == (span.Name, span.Node, span.Storage)) is { } same)
        {
            (same.StartMs, same.EndMs) = (Math.Min(same.StartMs, span.StartMs), Math.Max(same.EndMs, span.EndMs));
            (same.BusyMs, same.Count) = (same.BusyMs + span.BusyMs, same.Count + span.Count);
        }
        else if (spans.Count < SpansMax)
        {
            spans.Add(span);
        }
    }

    /// <summary>Begins a phase that the node of the disk knows more about.</summary>
    internal Phase TimeShard(string name, uint storageId, ShardKey shard, long offset = DiskTraces.Write)
    {
        lock (_spans)
        {
            if (_marks.Count == MarksMax)
                _marks.Dequeue();
            _marks.Enqueue((storageId, DiskTraces.MarkOf(shard, offset)));
        }

        return Time(name, storageId);
    }

    internal double MsAt(long timestamp) => Stopwatch.GetElapsedTime(Begun, timestamp).TotalMilliseconds;

    internal void End()
    {
        lock (_spans)
            _ended = true;
    }

    internal (uint StorageId, ulong Mark)[] Marks()
    {
        lock (_spans)
            return [.. _marks];
    }

    /// <summary>Copies of the spans, with times that count from <paramref name="zero"/>.</summary>
    internal TraceSpan[] Spans(uint node, long zero)
    {
        double shift = MsAt(zero);
        lock (_spans)
            return [.. _spans.Select(span => new TraceSpan(span) { Node = node, StartMs = span.StartMs - shift, EndMs = span.EndMs - shift })];
    }
}

/// <summary>A phase under way. Disposing ends it.</summary>
public sealed class Phase(RequestTrace trace, string name, uint storageId, long from) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => trace.Add(name, from, Stopwatch.GetTimestamp(), storageId);
}
