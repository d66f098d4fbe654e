using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>
/// Encrypts responses. All plaintext passes through one block, which stays in the CPU cache, and a flush sends all records with
/// one system call. A connection that waits for its client holds only the records. Kestrel never writes during a flush.
/// A flush ends only with its token or an abort: <see cref="CancelPendingFlush"/> is not supported.
/// </summary>
internal sealed class OpenSslWriter(
    ConnectionContext connection, OpenSslSession session, SocketGatherer output, MemoryPool<byte> blocks) : PipeWriter
{
    private IMemoryOwner<byte>? _block;
    private Memory<byte> _memory;
    private int _used;
    private Exception? _failure;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        int bytes = Math.Max(sizeHint, 1);
        if (_memory.Length - _used < bytes)
            Encrypt();
        if (_memory.Length < bytes)
        {
            ReleaseBlock();
            _block = bytes <= blocks.MaxBufferSize ? blocks.Rent(bytes) : new BurstPool.Large(bytes);
            _memory = _block.Memory;
        }

        return _memory[_used..];
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)(_memory.Length - _used));
        _used += bytes;
    }

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Encrypt();
        ReleaseBlock();
        try
        {
            if (_failure is null)
            {
                await output.FlushAsync(cancellationToken);
                return default;
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            _failure = error;
        }

        // As with SslStream, a request learns from its token that the client is gone.
        connection.Abort(new ConnectionAbortedException(_failure.Message, _failure));
        return default;
    }

    public override async ValueTask CompleteAsync(Exception? exception = null)
    {
        if (exception is null && _block is not null)
            await FlushAsync();
    }

    /// <summary>Sends close_notify after all that was flushed.</summary>
    public async ValueTask ShutdownAsync()
    {
        session.Shutdown(output);
        await FlushAsync();
    }

    public override void Complete(Exception? exception = null)
    {
    }

    public override void CancelPendingFlush() => throw new NotSupportedException();

    private void Encrypt()
    {
        try
        {
            if (_used > 0 && _failure is null)
                session.Encrypt(_memory.Span[.._used], output);
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            _failure = error;
        }

        _used = 0;
    }

    private void ReleaseBlock()
    {
        _block?.Dispose();
        (_block, _memory) = (null, default);
    }
}
