using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Predastore.Host.Features.Support;

/// <summary>
/// The latest log entries of a node, for a support archive. A full buffer drops the oldest entry of the most frequent statement,
/// so that a flood of one message does not push out the rare one that explains it. Thread-safe.
/// </summary>
internal sealed class RecentLog(TimeProvider time) : ILoggerProvider
{
    public const int LinesMax = 1000;

    /// <summary>It applies even if the node prints less.</summary>
    public const LogLevel Level = LogLevel.Information;

    // An entry with a stack can be fifty times as long as another.
    private const int CharsMax = 512 << 10;

    private static readonly ConcurrentDictionary<uint, RecentLog> OfNodes = [];

    private readonly Dictionary<string, Queue<(long Number, RedactedLine Line)>> _kinds = [];
    private long _added, _chars;
    private int _kept;

    /// <summary>It belongs to the process, because the reason for a restart within the process is worth keeping.</summary>
    public static RecentLog OfNode(uint node) => OfNodes.GetOrAdd(node, static _ => new RecentLog(TimeProvider.System));

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName, time);

    public string ToText(KnownNames names)
    {
        lock (_kinds)
        {
            return $"# The last {_kept} of {_added} entries. The most frequent messages are dropped first.\n" + string.Concat(
                _kinds.Values.SelectMany(kind => kind).OrderBy(one => one.Number).Select(one => one.Line.ToText(names) + "\n"));
        }
    }

    public void Dispose()
    {
        // It outlives each logger factory.
    }

    private static int CharsOf(RedactedLine line) => line.Parts.Sum(part => part.Text.Length + (part.Name?.Length ?? 0));

    private void Add(RedactedLine line)
    {
        lock (_kinds)
        {
            (_kinds.GetValueOrDefault(line.Kind) ?? (_kinds[line.Kind] = [])).Enqueue((_added++, line));
            for ((_kept, _chars) = (_kept + 1, _chars + CharsOf(line)); _kept > LinesMax || _chars > CharsMax; _kept--)
            {
                (string kind, var lines) = _kinds.MaxBy(one => (one.Value.Count, -one.Value.Peek().Number));
                _chars -= CharsOf(lines.Dequeue().Line);
                if (lines.Count == 0)
                    _kinds.Remove(kind);
            }
        }
    }

    private sealed class Logger(RecentLog log, string category, TimeProvider time) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel is >= Level and not LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                log.Add(RedactedLine.Of(time.GetUtcNow(), logLevel, category, state, exception));
        }
    }
}
