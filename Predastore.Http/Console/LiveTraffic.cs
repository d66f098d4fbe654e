using Predastore.Actors.Nodes;
using Predastore.Http.Requests;

namespace Predastore.Http.Console;

/// <summary>
/// The last requests of one gate, for the console. It counts and keeps requests only while somebody asks for reports, so that they cost nothing at
/// other times. It always keeps the last errors of the server. Thread-safe.
/// </summary>
public sealed class LiveTraffic(TimeProvider time)
{
    /// <summary>Requests that a report has at most, and errors besides.</summary>
    public const int KeptMax = 50;

    /// <summary>The counting ends this long after the last report.</summary>
    public static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Queue<AccessLine> _latest = new();
    private readonly Queue<AccessLine> _errors = new();
    private volatile TrafficReport? _counts;
    private long _askedAt;

    /// <summary>What was counted so far. The first call begins the counting.</summary>
    public TrafficReport Report()
    {
        lock (_lock)
        {
            long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            _askedAt = time.GetTimestamp();
            TrafficReport report = (_counts ??= new TrafficReport { SinceMs = nowMs }).Clone();
            report.ClockMs = nowMs;
            report.Latest.AddRange(_latest.Select(ToWire));
            report.Errors.AddRange(_errors.Select(ToWire));
            return report;
        }
    }

    /// <summary>Notes a request that has ended.</summary>
    internal void Add(RequestRecord request, string id)
    {
        if (_counts is null && request.Status < 500)
            return;
        AccessLine line = request.ToLine(id);
        lock (_lock)
        {
            if (line.Status >= 400)
                Keep(_errors, line);
            if (time.GetElapsedTime(_askedAt) > WatchTime)
            {
                _counts = null;
                _latest.Clear();
            }

            if (_counts is not { } counts)
                return;
            Keep(_latest, line);
            counts.Requests++;
            counts.Refused += line.Status is >= 400 and < 500 ? 1 : 0;
            counts.Failed += line.Status >= 500 ? 1 : 0;
            counts.ReceivedBytes += line.Received;
            counts.SentBytes += line.Sent;
        }
    }

    private static void Keep(Queue<AccessLine> lines, AccessLine line)
    {
        if (lines.Count == KeptMax)
            lines.Dequeue();
        lines.Enqueue(line);
    }

    private static ServedRequest ToWire(AccessLine line) => new()
    {
        TimeMs = line.Time.ToUnixTimeMilliseconds(),
        Id = line.RequestId,
        Principal = line.Principal ?? "",
        Operation = line.Operation,
        Bucket = line.Bucket ?? "",
        Key = line.Key ?? "",
        Status = line.Status,
        Error = line.Error ?? "",
        DurationMs = line.DurationMs,
    };
}
