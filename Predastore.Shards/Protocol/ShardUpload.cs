using Predastore.Shards.Transport;

namespace Predastore.Shards.Protocol;

/// <summary>
/// One shard on its way to a peer. Write, then commit; disposing without a commit that returned aborts it at the peer. One caller
/// at a time. A slow client may take hours to fill a batch, so empty Data frames tell the peer that the upload goes on.
/// </summary>
public sealed class ShardUpload : IAsyncDisposable
{
    // A peer answers an abort at once. If it does not, its connection is closed.
    private static readonly TimeSpan AbortAnswerTimeout = TimeSpan.FromSeconds(1);

    private readonly ClientExchange _exchange;
    private readonly TaskCompletionSource _accepted = new(AnswerOptions.Current);
    private readonly TimeProvider _time;
    private readonly Task _answers;
    private readonly Lock _lock = new();
    private ITimer? _keepAliveTimer;
    private Task _keepAlive = Task.CompletedTask;
    private Task _whole = Task.CompletedTask;
    private bool _isWriting;
    private bool _disposed;

    internal ShardUpload(ClientExchange exchange, TimeProvider time)
    {
        _exchange = exchange;
        _time = time;
        _answers = ReadAnswersAsync();
    }

    /// <summary>The peer it goes to.</summary>
    public Peer Peer => _exchange.Peer;

    /// <summary>How it travels.</summary>
    public TransportKind Transport => _exchange.Stream.Kind;

    /// <summary>Sealed bytes written so far.</summary>
    public long Written { get; private set; }

    /// <summary>Appends sealed bytes; they are the caller's again on return. It waits while the peer is behind.</summary>
    /// <exception cref="ShardException">The peer has refused the shard.</exception>
    /// <exception cref="IOException">The peer is gone or stalled.</exception>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel = default)
    {
        while (sealedBytes.Length > 0)
        {
            int part = ProtocolLimits.FrameBytesOf(sealedBytes.Length);
            await WriteFrameAsync(FrameType.Data, sealedBytes[..part], last: false, cancel).ConfigureAwait(false);
            Written += part;
            sealedBytes = sealedBytes[part..];
        }
    }

    /// <summary>Sends what is gathered and waits until the peer has taken the shard on.</summary>
    /// <exception cref="ShardException">The peer has refused the shard.</exception>
    /// <exception cref="IOException">The peer is gone or stalled.</exception>
    public async ValueTask WaitAcceptedAsync(CancellationToken cancel = default)
    {
        await _exchange.Writer.FlushAsync(cancel).ConfigureAwait(false);
        await _accepted.Task.WaitAsync(cancel).ConfigureAwait(false);

        // From now on the peer waits for this side.
        _exchange.Stream.AllowSilence(ProtocolLimits.UploadSilenceMax);
        TimeSpan interval = ProtocolLimits.UploadSilenceMax / 4;
        _keepAliveTimer ??= _time.CreateTimer(static upload => ((ShardUpload)upload!).KeepAlive(), this, interval, interval);
    }

    /// <summary>Makes the shard durable and readable at the peer; returns only when it is.</summary>
    /// <param name="digest">The first 16 bytes, big-endian, of SHA-256 over the shard's tags.</param>
    /// <param name="cancel">Ends the wait; the outcome is then unknown.</param>
    /// <exception cref="ShardException">The peer has refused the shard; it is not readable there.</exception>
    /// <exception cref="IOException">The peer is gone or stalled; the outcome is unknown.</exception>
    public async ValueTask CommitAsync(UInt128 digest, CancellationToken cancel = default)
    {
        await WriteCommitAsync(digest, cancel).ConfigureAwait(false);
        _exchange.Stream.AllowSilence(null);
        await WaitCommittedAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends a whole shard with its commit, so that the peer can answer once. It returns when the peer has taken the shard on.
    /// <see cref="WaitSentAsync"/> and <see cref="WaitCommittedAsync"/> follow.
    /// </summary>
    /// <exception cref="ShardException">The peer has refused the shard.</exception>
    /// <exception cref="IOException">The peer is gone or stalled; the outcome is unknown.</exception>
    public Task SendWholeAsync(WholeShard shard, CancellationToken cancel = default)
    {
        _whole = SendAsync();
        return _accepted.Task.WaitAsync(cancel);

        async Task SendAsync()
        {
            await WriteAsync(shard.SealedBytes, CancellationToken.None).ConfigureAwait(false);
            await WriteCommitAsync(shard.Digest, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a whole shard has left. Its bytes are the caller's again on return, also after an exception.</summary>
    public async ValueTask WaitSentAsync(CancellationToken cancel = default)
    {
        try
        {
            await _whole.WaitAsync(cancel).ConfigureAwait(false);
        }
        finally
        {
            await StopSendingAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Waits for the answer to the commit; see <see cref="CommitAsync"/>.</summary>
    public Task WaitCommittedAsync(CancellationToken cancel = default) => _answers.WaitAsync(cancel);

    /// <summary>Ends the upload; uncommitted, it is aborted at the peer.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed) return;
        _disposed = true;
        _keepAliveTimer?.Dispose();
        await StopSendingAsync().ConfigureAwait(false);
        if (TakeWriter() is { IsCompleted: false } keepAlive)
        {
            _exchange.Stream.Abort();
            await keepAlive.ConfigureAwait(false);
        }

        if (!_exchange.Writer.Ended && !_answers.IsCompleted || _answers.IsFaulted && _answers.Exception.InnerException is ShardException)
            await TryAbortAsync().ConfigureAwait(false);
        // Nobody may be reading into the buffers when they are returned.
        if (!_answers.IsCompleted) _exchange.Stream.Abort();
        await _answers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _exchange.DisposeAsync().ConfigureAwait(false);
        // Observe the exception here, because nobody may be waiting for this task any more.
        _ = _accepted.Task.Exception;
    }

    private ValueTask WriteCommitAsync(UInt128 digest, CancellationToken cancel)
        => WriteFrameAsync(FrameType.Commit, Wire.EncodeCommit(Written, digest), last: true, cancel);

    private async ValueTask StopSendingAsync()
    {
        if (!_whole.IsCompleted) _exchange.Stream.Abort();
        await _whole.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Tell the peer, so that it frees the space at once and the connection can be used again.
    private async Task TryAbortAsync()
    {
        using var limit = new CancellationTokenSource(AbortAnswerTimeout, _time);
        try
        {
            if (!_exchange.Writer.Ended) await _exchange.Writer.WriteAsync(FrameType.Abort, default, last: true, limit.Token).ConfigureAwait(false);
            await _answers.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ShardException)
        {
        }
    }

    private async ValueTask WriteFrameAsync(FrameType type, ReadOnlyMemory<byte> body, bool last, CancellationToken cancel)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        // It cannot have ended well before the commit.
        if (_answers.IsCompleted) await _answers.ConfigureAwait(false);
        try
        {
            await TakeWriter().WaitAsync(cancel).ConfigureAwait(false);
            await _exchange.Writer.WriteAsync(type, body, last, cancel).ConfigureAwait(false);

            // After the last frame or a failed one, nothing more may be written.
            lock (_lock)
                _isWriting = last;
        }
        catch (TransportException) when (_answers.IsFaulted && _answers.Exception.InnerException is ShardException)
        {
            // Prefer the error that the peer sent before it closed the connection.
            await _answers.ConfigureAwait(false);
        }
    }

    // No keep-alive begins from now on. The caller may write once the returned one has ended.
    private Task TakeWriter()
    {
        lock (_lock)
        {
            _isWriting = true;
            return _keepAlive;
        }
    }

    private void KeepAlive()
    {
        lock (_lock)
        {
            if (!_isWriting && _keepAlive.IsCompleted && !_answers.IsCompleted)
                _keepAlive = SendEmptyFrameAsync();
        }
    }

    private async Task SendEmptyFrameAsync()
    {
        try
        {
            await _exchange.Writer.WriteAsync(FrameType.Data, default, last: false, CancellationToken.None).ConfigureAwait(false);
            await _exchange.Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The next write reports the failure.
            _exchange.Stream.Abort();
        }
    }

    private async Task ReadAnswersAsync()
    {
        try
        {
            FrameHeader header = await _exchange.NextAsync(CancellationToken.None).ConfigureAwait(false);
            if (header.Type != FrameType.Accepted || header.Last) throw _exchange.Reader.Unexpected(header.Type);
            await _exchange.Reader.EndEmptyAsync(header.Type, CancellationToken.None).ConfigureAwait(false);
            _accepted.TrySetResult();
            header = await _exchange.NextAsync(CancellationToken.None).ConfigureAwait(false);
            if (!header.Last) throw _exchange.Reader.Unexpected(header.Type);
            await _exchange.Reader.EndEmptyAsync(header.Type, CancellationToken.None).ConfigureAwait(false);
            if (header.Type == FrameType.Abort) throw new ShardException(ShardError.Refused, "the upload was aborted");
            if (header.Type != FrameType.Committed || !_exchange.Writer.Ended) throw _exchange.Reader.Unexpected(header.Type);
        }
        catch (Exception e)
        {
            _accepted.TrySetException(e);
            throw;
        }
    }
}
