using System.Diagnostics;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Predastore.Http.Requests;

/// <summary>The body of an answer, with the number of its bytes and the time of the first one.</summary>
internal sealed class CountedAnswer(IHttpResponseBodyFeature inner) : PipeWriter, IHttpResponseBodyFeature
{
    private Stream? _stream;
    private long _paid;

    /// <summary>Is told of bytes before they are sent, and ends when they may be; null for no limit.</summary>
    public Func<long, CancellationToken, ValueTask>? Pace { get; set; }

    /// <summary>Bytes so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Timestamp of the first byte; 0 before it.</summary>
    public long FirstByteAt { get; private set; }

    /// <inheritdoc/>
    public Stream Stream => _stream ??= AsStream(leaveOpen: true);

    /// <inheritdoc/>
    public PipeWriter Writer => this;

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => inner.Writer.CanGetUnflushedBytes;

    /// <inheritdoc/>
    public override long UnflushedBytes => inner.Writer.UnflushedBytes;

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        Count(bytes);
        inner.Writer.Advance(bytes);
    }

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.Writer.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => inner.Writer.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        => Pace is { } pace ? FlushAsync(pace, cancellationToken) : inner.Writer.FlushAsync(cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        Count(source.Length);
        return Pace is { } pace ? WriteAsync(pace, source, cancellationToken) : inner.Writer.WriteAsync(source, cancellationToken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => inner.Writer.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Writer.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => inner.Writer.CompleteAsync(exception);

    /// <inheritdoc/>
    public void DisableBuffering() => inner.DisableBuffering();

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken = default) => inner.StartAsync(cancellationToken);

    /// <inheritdoc/>
    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default)
        => SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    /// <inheritdoc/>
    public Task CompleteAsync() => inner.CompleteAsync();

    private async ValueTask<FlushResult> FlushAsync(Func<long, CancellationToken, ValueTask> pace, CancellationToken cancel)
    {
        await PayAsync(pace, cancel);
        return await inner.Writer.FlushAsync(cancel);
    }

    private async ValueTask<FlushResult> WriteAsync(Func<long, CancellationToken, ValueTask> pace, ReadOnlyMemory<byte> source, CancellationToken cancel)
    {
        await PayAsync(pace, cancel);
        return await inner.Writer.WriteAsync(source, cancel);
    }

    private ValueTask PayAsync(Func<long, CancellationToken, ValueTask> pace, CancellationToken cancel)
    {
        long bytes = Bytes - _paid;
        _paid = Bytes;
        return pace(bytes, cancel);
    }

    private void Count(int bytes)
    {
        if (Bytes == 0 && bytes > 0)
            FirstByteAt = Stopwatch.GetTimestamp();
        Bytes += bytes;
    }
}
