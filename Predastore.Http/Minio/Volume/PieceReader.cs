using Predastore.Shards;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Reads a sequence of pieces as a stream. Each stage of the decoding produces such pieces, and each piece is valid until the
/// next one is requested.
/// </summary>
internal sealed class PieceReader(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces) : ForwardStream
{
    private readonly CancellationTokenSource _cancel = new();
    private IAsyncEnumerator<ReadOnlyMemory<byte>>? _pieces;
    private ReadOnlyMemory<byte> _unread;
    private State _state;

    /// <summary>Waits for the next piece, unless some of the last one is left. False at the end.</summary>
    public async ValueTask<bool> FillAsync(CancellationToken cancel)
    {
        _pieces ??= pieces.GetAsyncEnumerator(_cancel.Token);
        while (_unread.IsEmpty)
        {
            await using CancellationTokenRegistration forward = cancel.Register(_cancel.Cancel);
            if (!await _pieces.MoveNextAsync())
                return false;
            _unread = _pieces.Current;
        }

        return true;
    }

    /// <summary>Up to so many bytes without a copy; empty at the end.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> NextAsync(long bytesMax, CancellationToken cancel)
    {
        if (!await FillAsync(cancel))
            return default;
        ReadOnlyMemory<byte> next = _unread[..(int)Math.Min(bytesMax, _unread.Length)];
        _unread = _unread[next.Length..];
        return next;
    }

    /// <exception cref="InvalidDataException">The pieces end before that.</exception>
    public async ValueTask SkipAsync(long bytes, CancellationToken cancel)
    {
        while (bytes > 0)
            bytes -= (await NextAsync(bytes, cancel)).Length is > 0 and int count ? count : throw CutOff();
    }

    /// <exception cref="InvalidDataException">The pieces end before that.</exception>
    public async ValueTask TakeAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        if (await ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancel) < buffer.Length)
            throw CutOff();
    }

    public static InvalidDataException CutOff() => new("its data ends too early");

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(Interlocked.CompareExchange(ref _state, State.Reading, State.Idle) != State.Idle, this);
        try
        {
            return await FillAsync(cancellationToken) ? Take(ref _unread, buffer) : 0;
        }
        finally
        {
            Interlocked.CompareExchange(ref _state, State.Idle, State.Reading);
        }
    }

    // The stages only return buffers and keys when they end, so that never waits. An upload that has failed may still be reading,
    // and then all that is left to the garbage collector.
    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _state, State.Closed) is var before and not State.Closed)
        {
            _cancel.Cancel();
            if (before == State.Idle)
                _ = _pieces?.DisposeAsync().AsTask().Exception;
        }

        base.Dispose(disposing);
    }

    private enum State
    {
        Idle,
        Reading,
        Closed,
    }
}
