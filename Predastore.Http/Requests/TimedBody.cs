using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Actors.Tracing;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>
/// A request body that fails if the client sends nothing for a while. A minimum rate over the whole body is not enough: a client that began fast
/// could hold an upload open for hours. Only the time spent waiting for the client counts, not the time between reads.
/// </summary>
internal sealed class TimedBody(PipeReader inner, TimeSpan limit, bool chunks) : PipeReader, IRequestBodyPipeFeature, IDisposable
{
    private CancellationTokenSource _idle = new();
    private ReadOnlySequence<byte> _read;
    private long _paid;

    /// <summary>Is told of bytes that were read, and ends when more may be; null for no limit.</summary>
    public Func<long, CancellationToken, ValueTask>? Pace { get; set; }

    /// <summary>Hears how long the client lets the request wait; null if nobody traces.</summary>
    public RequestTrace? Trace { get; set; }

    /// <summary>Bytes that were taken from the body so far.</summary>
    public long Consumed { get; private set; }

    /// <summary>Timestamp of when the last of them were taken; 0 before that.</summary>
    public long ReadAt { get; private set; }

    /// <summary>True once anybody has tried to read the body, or has completed it.</summary>
    public bool WasRead { get; private set; }

    /// <inheritdoc/>
    public PipeReader Reader => this;

    /// <summary>Puts the limit on a request's body; null if it can have none.</summary>
    public static TimedBody? Attach(HttpContext http, TimeSpan limit)
    {
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
            return null;
        bool isChunked = HttpProtocol.IsHttp11(http.Request.Protocol) && http.Request.ContentLength is null;
        var body = new TimedBody(http.Request.BodyReader, limit, isChunked);
        http.Request.Body = body.AsStream(leaveOpen: true);
        http.Features.Set<IRequestBodyPipeFeature>(body);
        return body;
    }

    /// <inheritdoc/>
    /// <exception cref="S3Exception">RequestTimeout.</exception>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        => Pace is null ? ReadUnpacedAsync(cancellationToken) : ReadPacedAsync(cancellationToken);

    /// <summary>Counts the bytes before an offset against the limit, each only once.</summary>
    public ValueTask PaceUpToAsync(long offset, CancellationToken cancel)
    {
        long bytes = offset - _paid;
        if (Pace is not { } pace || bytes <= 0)
            return ValueTask.CompletedTask;
        _paid = offset;
        return pace(bytes, cancel);
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        WasRead = true;
        try
        {
            while (inner.TryRead(out result))
            {
                if (!result.IsCanceled)
                {
                    _read = result.Buffer;
                    return true;
                }

                // This timeout belongs to a wait that has just ended with bytes, so ignore it.
                inner.AdvanceTo(result.Buffer.Start);
            }

            return false;
        }
        catch (IOException error) when (IsUnnamedEnd(error))
        {
            throw Ended(error);
        }
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        Count(consumed);
        try
        {
            inner.AdvanceTo(consumed, examined);
        }
        catch (IOException error) when (IsUnnamedEnd(error))
        {
            throw Ended(error);
        }
    }

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">Always: reads end by their token.</exception>
    public override void CancelPendingRead() => throw new NotSupportedException("A read of a request's body is ended by its token.");

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null)
    {
        WasRead = true;
        inner.Complete(exception);
    }

    /// <inheritdoc/>
    public void Dispose() => _idle.Dispose();

    private void Count(SequencePosition consumed)
    {
        Consumed += _read.Slice(0, consumed).Length;
        ReadAt = Stopwatch.GetTimestamp();
        _read = default;
    }

    // Once an HTTP/2 client has reset its stream, every member of the reader throws a plain IOException.
    private static bool IsUnnamedEnd(IOException error) => error is not (BadHttpRequestException or ConnectionResetException);

    // Kestrel reports a malformed chunk like a broken connection. Without chunks it is the connection, and that must be aborted,
    // or Kestrel tries to read the rest of the body and logs an error.
    private Exception Ended(IOException error)
        => chunks ? new S3Exception(S3Error.IncompleteBody) : new ConnectionResetException(error.Message, error);

    // A request that has ended throws its end here, too. The read ends with it by itself.
    private static void EndRead(object? reader)
    {
        try
        {
            ((PipeReader)reader!).CancelPendingRead();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            return;
        }
    }

    private ValueTask<ReadResult> ReadUnpacedAsync(CancellationToken cancel)
        => TryRead(out ReadResult ready) ? new ValueTask<ReadResult>(ready) : StartRead(cancel);

    // Bytes count before the caller gets them, because no further read may follow.
    private async ValueTask<ReadResult> ReadPacedAsync(CancellationToken cancel)
    {
        ReadResult read = await ReadUnpacedAsync(cancel);
        try
        {
            await PaceUpToAsync(Consumed + read.Buffer.Length, cancel);
            return read;
        }
        catch (OperationCanceledException)
        {
            AdvanceTo(read.Buffer.Start);
            throw;
        }
    }

    // TLS decrypts only when it is asked to read, so most reads complete at once, and need no timer.
    private ValueTask<ReadResult> StartRead(CancellationToken cancel)
    {
        if (cancel.IsCancellationRequested)
            return ValueTask.FromCanceled<ReadResult>(cancel);
        ValueTask<ReadResult> reading;
        try
        {
            reading = inner.ReadAsync(CancellationToken.None);
        }
        catch (IOException error) when (IsUnnamedEnd(error))
        {
            throw Ended(error);
        }

        if (!reading.IsCompletedSuccessfully)
            return WaitAsync(reading, cancel);
        ReadResult read = reading.Result;
        _read = read.Buffer;
        return read.IsCanceled ? WaitAsync(new(read), cancel) : new(read);
    }

    private async ValueTask<ReadResult> WaitAsync(ValueTask<ReadResult> reading, CancellationToken cancel)
    {
        using Phase? phase = Trace?.Time("wait client");
        if (!_idle.TryReset())
        {
            _idle.Dispose();
            _idle = new CancellationTokenSource();
        }

        CancellationTokenSource idle = _idle;
        idle.CancelAfter(limit);
        using CancellationTokenRegistration given = cancel.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), idle);

        // The web server takes a read that its token ended for one still under way, and fails when it ends the request.
        using CancellationTokenRegistration end = idle.Token.UnsafeRegister(EndRead, inner);
        try
        {
            while (true)
            {
                ReadResult read = await reading;
                if (!read.IsCanceled)
                {
                    _read = read.Buffer;
                    return read;
                }

                inner.AdvanceTo(read.Buffer.Start);
                cancel.ThrowIfCancellationRequested();
                if (idle.IsCancellationRequested)
                    throw new S3Exception(S3Error.RequestTimeout);
                reading = inner.ReadAsync(CancellationToken.None);
            }
        }
        catch (IOException error) when (IsUnnamedEnd(error))
        {
            throw Ended(error);
        }
        finally
        {
            idle.CancelAfter(Timeout.InfiniteTimeSpan);
        }
    }
}
