using System.Buffers;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Http.Requests;

namespace Predastore.Http.Logs;

/// <summary>
/// Writes one line of JSON for each request. Requests never wait for it: if the disk is too slow, lines are dropped and counted. Thread-safe.
/// </summary>
public sealed partial class AccessLog : IAsyncDisposable
{
    /// <summary>In the place of a file: the standard output of the process.</summary>
    public const string StandardOutput = "stdout";

    private const int WaitingMax = 16_384;
    private const int BatchBytes = 256 << 10;

    // To open the file costs more than to write a line, so let lines gather.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);

    private readonly string _path;
    private readonly ILogger _log;
    private readonly Channel<AccessLine> _lines = Channel.CreateBounded<AccessLine>(new BoundedChannelOptions(WaitingMax) { SingleReader = true });
    private readonly CancellationTokenSource _closing = new();
    private readonly Task _writing;
    private long _dropped;
    private bool _isDropping;

    private AccessLog(string path, ILogger log, BackgroundJobs jobs)
    {
        (_path, _log) = (path, log);
        _writing = jobs.RunAsync(Job.Loop("writer of the access log", JobEffects.None, _ => WriteAsync()), _closing.Token);
    }

    /// <summary>Lines that were not written.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>Begins to write to a file, or goes on at its end.</summary>
    /// <param name="path">The file, or <see cref="StandardOutput"/>.</param>
    /// <param name="log">Hears of lines that cannot be written.</param>
    /// <param name="jobs">The node's, which show a fault of the writer.</param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Likewise.</exception>
    public static AccessLog Open(string path, ILogger log, BackgroundJobs? jobs = null)
    {
        using (Stream probe = OpenEnd(path))
            return new AccessLog(path, log, jobs ?? new BackgroundJobs(log, TimeProvider.System));
    }

    /// <summary>Ends when all lines are written.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_lines.Writer.TryComplete())
            return;
        await _closing.CancelAsync();
        await _writing;
        _closing.Dispose();
    }

    internal void Add(AccessLine line)
    {
        if (!_lines.Writer.TryWrite(line))
            Interlocked.Increment(ref _dropped);
    }

    // Opened for each batch, so that a program that rotates logs only has to rename the file.
    internal static Stream OpenEnd(string path)
    {
        if (path == StandardOutput)
            return System.Console.OpenStandardOutput();
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        return new FileStream(path, options);
    }

    private async Task WriteAsync()
    {
        var batch = new ArrayBufferWriter<byte>(BatchBytes);
        await using var json = new Utf8JsonWriter(batch, AccessLineJson.Readable);
        while (await _lines.Reader.WaitToReadAsync())
        {
            // After a full batch more lines wait already. A pause then would limit the lines a second.
            if (batch.WrittenCount < BatchBytes)
                await Task.Delay(Gather, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            batch.ResetWrittenCount();
            int lines = 0;
            for (; batch.WrittenCount < BatchBytes && _lines.Reader.TryRead(out AccessLine? line); lines++)
                line.WriteTo(json, batch);
            await WriteAsync(batch.WrittenMemory, lines);
        }
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> batch, int lines)
    {
        try
        {
            await using Stream end = OpenEnd(_path);
            await end.WriteAsync(batch);
            _isDropping = false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Interlocked.Add(ref _dropped, lines);
            if (!_isDropping)
                LogLost(_log, _path, error.Message);
            _isDropping = true;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Cannot write the access log {Path}, so its lines are lost: {Why}")]
    private static partial void LogLost(ILogger log, string path, string why);
}
