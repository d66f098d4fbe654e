using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards;
using Predastore.Shards.Caching;

namespace Predastore.Http.Logs;

/// <summary>A bucket whose requests are logged, and where to.</summary>
internal sealed record LogSource(BucketRow Bucket, LogTarget Target);

/// <summary>
/// Gathers the lines of buckets whose access log goes into a bucket, and writes them there, many at a time. Requests never wait for it: a line for
/// which there is no room is dropped and counted, and so are those that cannot be written. Thread-safe.
/// </summary>
/// <param name="write">Writes one log object.</param>
/// <param name="deliverAfter">Age of the oldest line at which they are written.</param>
/// <param name="log">Hears of the first of many lines that are lost.</param>
internal sealed partial class BucketLogs : IAsyncDisposable
{
    /// <summary>Characters of one log object, each one byte.</summary>
    public const int ObjectCharsMax = 4 << 20;

    /// <summary>Characters that wait on this node.</summary>
    public static readonly int WaitingCharsMax = MachineLimits.Current.Scaled(32 << 20, least: 2 * ObjectCharsMax);

    private const int Attempts = 3;
    private const int FailingMax = 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DeliveryMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LastMax = TimeSpan.FromSeconds(5);

    private readonly Func<LogBatch, CancellationToken, Task> _write;
    private readonly TimeSpan _deliverAfter;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private readonly Dictionary<(ulong Bucket, ulong Generation, DateOnly Day), LogBatch> _open = [];
    private readonly BoundedCache<(string From, string To), bool> _failing = new(FailingMax);
    private readonly Queue<LogBatch> _full = [];
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly SemaphoreSlim _writing = new(1);
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _cut = new();
    private readonly Task _running;
    private long _waiting;
    private long _dropped;
    private bool _isFull;

    public BucketLogs(
        Func<LogBatch, CancellationToken, Task> write, TimeSpan deliverAfter, ILogger log, BackgroundJobs? jobs = null)
    {
        (_write, _deliverAfter, _log) = (write, deliverAfter, log);
        jobs ??= new BackgroundJobs(log, TimeProvider.System);
        _running = jobs.RunAsync(Job.Loop("delivery of bucket logs", JobEffects.None, _ => RunAsync()), _closing.Token);
    }

    /// <summary>Lines that were lost.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>Adds lines. Never waits, and never throws.</summary>
    /// <param name="source">Whose they are.</param>
    /// <param name="day">When the requests came.</param>
    /// <param name="lines">One or more, each with its end.</param>
    public void Add(LogSource source, DateOnly day, StringBuilder lines)
    {
        bool isNews;
        lock (_lock)
        {
            if (_closing.IsCancellationRequested || _waiting + lines.Length > WaitingCharsMax)
            {
                _dropped += CountLines(lines);
                if (!_isFull)
                    LogFull(_log, source.Bucket.Name);
                _isFull = true;
                return;
            }

            _waiting += lines.Length;
            var key = (source.Bucket.Id, source.Bucket.Generation, source.Target.Keys == LogKeys.ByEventTime ? day : default);
            isNews = !_open.TryGetValue(key, out LogBatch? batch);
            if (batch is null)
                _open[key] = batch = new LogBatch(source, day, TimeProvider.System.GetTimestamp());
            batch.Lines.Append(lines);
            if (batch.Lines.Length >= ObjectCharsMax)
            {
                _open.Remove(key);
                _full.Enqueue(batch);
                isNews = true;
            }
        }

        if (isNews)
            _news.Writer.TryWrite(true);
    }

    /// <summary>Writes all lines that are there.</summary>
    /// <param name="limit">Ends the wait. What is not written by then is lost.</param>
    public async Task DeliverAllAsync(CancellationToken limit)
    {
        try
        {
            await _writing.WaitAsync(limit);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        try
        {
            while (Take(all: true) is { } batch)
                await DeliverAsync(batch, limit);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        _cut.CancelAfter(LastMax);
        await _running;
        await DeliverAllAsync(_cut.Token);
        _closing.Dispose();
        _cut.Dispose();
        _writing.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            using (var due = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token))
            {
                due.CancelAfter(UntilDue());
                await ((Task)_news.Reader.WaitToReadAsync(due.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _news.Reader.TryRead(out _);
            }

            await _writing.WaitAsync();
            try
            {
                while (!_closing.IsCancellationRequested && Take(all: false) is { } batch)
                    await DeliverAsync(batch, _cut.Token);
            }
            finally
            {
                _writing.Release();
            }
        }
    }

    private TimeSpan UntilDue()
    {
        lock (_lock)
        {
            if (_open.Count == 0)
                return Timeout.InfiniteTimeSpan;
            TimeSpan left = _deliverAfter - TimeProvider.System.GetElapsedTime(_open.Values.Min(batch => batch.BegunAt));
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    private LogBatch? Take(bool all)
    {
        lock (_lock)
        {
            if (_full.TryDequeue(out LogBatch? full))
                return full;
            foreach (((ulong, ulong, DateOnly) key, LogBatch batch) in _open)
            {
                if (all || TimeProvider.System.GetElapsedTime(batch.BegunAt) >= _deliverAfter)
                {
                    _open.Remove(key);
                    return batch;
                }
            }

            return null;
        }
    }

    private async Task DeliverAsync(LogBatch batch, CancellationToken stop)
    {
        (string From, string To) way = (batch.Source.Bucket.Name, batch.Source.Target.Bucket);
        string? why = await TryDeliverAsync(batch, stop);
        bool isNew = false;
        lock (_lock)
        {
            _waiting -= batch.Lines.Length;
            if (why is null)
            {
                _isFull = false;
                _failing.Remove(way);
            }
            else
            {
                _dropped += CountLines(batch.Lines);
                isNew = !_failing.TryGet(way, out _);
                _failing.Set(way, true);
            }
        }

        if (isNew)
            LogLost(_log, way.From, way.To, why!);
    }

    // Returns why it cannot be done. The cluster may be without a leader for a moment, so it gets more chances than a refusal.
    private async Task<string?> TryDeliverAsync(LogBatch batch, CancellationToken stop)
    {
        for (int attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
            limit.CancelAfter(DeliveryMax);
            try
            {
                await _write(batch, limit.Token);
                return null;
            }
            catch (Exception error)
            {
                if (error is S3Exception { Error.Status: < 500 } || attempt == Attempts || stop.IsCancellationRequested)
                    return error is OperationCanceledException ? "it took too long" : error.Message;
            }

            await Task.Delay(Pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static int CountLines(StringBuilder lines)
    {
        int count = 0;
        foreach (ReadOnlyMemory<char> chunk in lines.GetChunks())
            count += chunk.Span.Count('\n');
        return count;
    }

    [LoggerMessage(1, LogLevel.Warning, "Cannot write the access log of bucket {From} to bucket {To}, so its lines are lost: {Why}")]
    private static partial void LogLost(ILogger log, string from, string to, string why);

    [LoggerMessage(2, LogLevel.Warning,
        "The queue of access log lines for buckets is full, so new lines are dropped. The first one was for bucket {Bucket}")]
    private static partial void LogFull(ILogger log, string bucket);
}

/// <summary>Lines for one log object.</summary>
internal sealed class LogBatch(LogSource source, DateOnly day, long begunAt)
{
    public LogSource Source => source;

    /// <summary>When the requests came, where it counts.</summary>
    public DateOnly Day => day;

    /// <summary>Timestamp of the first line.</summary>
    public long BegunAt => begunAt;

    public StringBuilder Lines { get; } = new();
}
