using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// The socket of one client. Kestrel's own transport receives one block at a time, and peeks before each. This one takes large
/// pieces while a body is arriving, and waits without a buffer only when the socket is empty. It also receives while no request
/// reads, up to a bound, because only a receive shows that the client has gone.
/// A request continues on the pool thread that received its bytes, and a response is sent by the thread that flushes it.
/// </summary>
internal sealed class ClientConnection : DefaultConnectionContext, IDuplexPipe, IConnectionSocketFeature, IMemoryPoolFeature
{
    private const int ReceiveBytesMin = 8 << 10, BurstBytesMin = 16 << 10, ReceiveBytesMax = 256 << 10;

    private static long s_count;

    private readonly CancellationTokenSource _closed = new();
    private readonly Pipe _received;
    private readonly Pipe _unsent;
    private readonly Task _running;
    private Exception? _closeReason;
    private bool _isBurst;

    // The ID begins with the client's address, because Kestrel's log events have nothing else about the client.
    public ClientConnection(Socket socket, BlockPool blocks, int unreadBytesMax)
        : base($"{socket.RemoteEndPoint}#{Interlocked.Increment(ref s_count)}")
    {
        (Socket, MemoryPool, LocalEndPoint, RemoteEndPoint) = (socket, blocks, socket.LocalEndPoint, socket.RemoteEndPoint);
        (Transport, ConnectionClosed) = (this, _closed.Token);
        Features.Set<IConnectionSocketFeature>(this);
        Features.Set<IMemoryPoolFeature>(this);
        var buffers = new BurstPool(blocks, Math.Min(ReceiveBytesMax, unreadBytesMax / 4), () => _isBurst);
        (_received, _unsent) = (NewPipe(buffers, unreadBytesMax), NewPipe(blocks, S3Limits.AnswerBufferBytes));
        _running = Task.WhenAll(ReceiveAsync(), SendAsync());
    }

    public Socket Socket { get; }

    public MemoryPool<byte> MemoryPool { get; }

    public PipeReader Input => _received.Reader;

    /// <summary>For plain HTTP. TLS sends its records to the socket itself.</summary>
    public PipeWriter Output => _unsent.Writer;

    public override void Abort(ConnectionAbortedException abortReason)
    {
        Close(abortReason);

        // Set the token before this returns, because Kestrel may read again at once. Its callbacks run on another thread.
        if (!_closed.IsCancellationRequested)
            _ = _closed.CancelAsync();
        _unsent.Reader.CancelPendingRead();
    }

    public override async ValueTask DisposeAsync()
    {
        await Input.CompleteAsync();
        await Output.CompleteAsync();
        await _running;
        _closed.Dispose();
        await base.DisposeAsync();
    }

    private static Pipe NewPipe(MemoryPool<byte> pool, int bytesMax) => new(new PipeOptions(
        pool, PipeScheduler.Inline, PipeScheduler.Inline, bytesMax, bytesMax / 2, useSynchronizationContext: false));

    private static Exception ForKestrel(Exception error)
        => error is SocketException ? new ConnectionResetException(error.Message, error) : error;

    private async Task ReceiveAsync()
    {
        PipeWriter pipe = _received.Writer;
        Exception? failure = null;
        try
        {
            for (bool wasFull = false; ;)
            {
                if (!wasFull || Socket.Available == 0)
                    await Socket.ReceiveAsync(Memory<byte>.Empty);
                Memory<byte> buffer = pipe.GetMemory(ReceiveBytesMin);
                int count = await Socket.ReceiveAsync(buffer);
                wasFull = count == buffer.Length;
                _isBurst = wasFull || count >= BurstBytesMin;
                pipe.Advance(count);

                // An idle connection must not keep an array alive that the pool has dropped.
                buffer = default;
                if (count == 0 || await pipe.FlushAsync() is { IsCompleted: true } or { IsCanceled: true })
                    break;
            }
        }
        catch (Exception error)
        {
            failure = ForKestrel(error);
        }

        await pipe.CompleteAsync(Volatile.Read(ref _closeReason) ?? failure);

        // The callbacks run on another thread, because this one may hold a lock of Kestrel.
        await _closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendAsync()
    {
        PipeReader pipe = _unsent.Reader;
        using var sender = new BlockSender(Socket);
        Exception? failure = null;
        try
        {
            while (await pipe.ReadAsync() is { IsCanceled: false, Buffer: var bytes } read
                && !(read.IsCompleted && bytes.IsEmpty))
            {
                int count = await sender.SendAsync(bytes);
                pipe.AdvanceTo(bytes.GetPosition(count));
            }
        }
        catch (Exception error)
        {
            failure = ForKestrel(error);
        }

        Close(failure);
        await pipe.CompleteAsync();
        _received.Writer.CancelPendingFlush();
    }

    // After a failure the client gets a reset, so that it cannot take a partial response for a whole one.
    private void Close(Exception? failure)
    {
        if (Interlocked.CompareExchange(ref _closeReason, failure ?? new ConnectionAbortedException(), null) is not null)
            return;
        if (failure is not null)
        {
            Socket.Close(timeout: 0);
            return;
        }

        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The client has already reset the connection.
        }

        Socket.Dispose();
    }
}
