using System.Buffers;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Http.Requests;

namespace Predastore.Http.Logs;

/// <summary>
/// Writes the lines of changes, deletions and denials, and syncs them. Unlike the access log it lets requests wait for a slow disk. Lines that it
/// cannot write go to the node's log. Thread-safe.
/// </summary>
public sealed partial class AuditLog : IAsyncDisposable
{
    private const int WaitingMax = 4096;
    private const int BatchBytes = 1 << 20;
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly string _path;
    private readonly ILogger _log;
    private readonly Channel<Waiting> _waiting = Channel.CreateBounded<Waiting>(new BoundedChannelOptions(WaitingMax) { SingleReader = true });
    private readonly Task _writing;

    private AuditLog(string path, ILogger log, BackgroundJobs jobs)
    {
        (_path, _log) = (path, log);
        _writing = jobs.RunAsync(Job.Loop("writer of the audit log", JobEffects.None, _ => WriteAsync()), CancellationToken.None);
    }

    /// <inheritdoc cref="AccessLog.Open"/>
    public static AuditLog Open(string path, ILogger log, BackgroundJobs? jobs = null)
    {
        AccessLog.OpenEnd(path).Dispose();
        return new AuditLog(path, log, jobs ?? new BackgroundJobs(log, TimeProvider.System));
    }

    /// <summary>Ends when all lines are written.</summary>
    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.TryComplete();
        await _writing.WaitAsync(WaitMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Adds the lines of one request. It ends when they are queued, or with <paramref name="durable"/> when they are on the disk.</summary>
    internal async Task AddAsync(AccessLine[] lines, bool durable)
    {
        var waiting = new Waiting(lines, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        using var limit = new CancellationTokenSource(WaitMax);
        try
        {
            await _waiting.Writer.WriteAsync(waiting, limit.Token);
            if (durable)
                await waiting.Written.Task.WaitAsync(limit.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or ChannelClosedException)
        {
            Divert(lines, "the write timed out");
        }
    }

    private async Task WriteAsync()
    {
        var bytes = new ArrayBufferWriter<byte>();
        await using var json = new Utf8JsonWriter(bytes, AccessLineJson.Readable);
        while (await _waiting.Reader.WaitToReadAsync())
        {
            List<Waiting> batch = [];
            bytes.ResetWrittenCount();
            while (bytes.WrittenCount < BatchBytes && _waiting.Reader.TryRead(out Waiting? next))
            {
                batch.Add(next);
                Array.ForEach(next.Lines, line => line.WriteTo(json, bytes));
            }

            try
            {
                await using Stream end = AccessLog.OpenEnd(_path);
                await end.WriteAsync(bytes.WrittenMemory);
                (end as FileStream)?.Flush(flushToDisk: true);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                Divert(batch.SelectMany(waiting => waiting.Lines), error.Message);
            }

            batch.ForEach(waiting => waiting.Written.SetResult());
        }
    }

    private void Divert(IEnumerable<AccessLine> lines, string why)
    {
        foreach (string line in lines.Select(line => JsonSerializer.Serialize(line, AccessLineJson.Default.AccessLine)))
            LogDiverted(_log, _path, why, line);
    }

    [LoggerMessage(1, LogLevel.Error, "Cannot write the audit log {Path} ({Why}), so the entry is logged here instead: {Line}")]
    private static partial void LogDiverted(ILogger log, string path, string why, string line);

    private sealed record Waiting(AccessLine[] Lines, TaskCompletionSource Written);
}
