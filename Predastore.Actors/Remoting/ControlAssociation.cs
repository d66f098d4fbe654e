using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Remoting;

/// <summary>
/// One association of Akka.Remote on a TLS connection of its own. A message is a frame of <see cref="ControlWire"/>. Thread-safe.
/// </summary>
/// <remarks>
/// It reads and writes on threads of its own: a heartbeat that waited for a place in the thread pool behind a burst of uploads would cost a
/// busy node its leadership and its membership.
/// </remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "Cancelled at the end, it holds nothing; the end may be asked for later than it comes")]
internal sealed class ControlAssociation : AssociationHandle
{
    /// <summary>Bytes that may wait to be written. Beyond, <see cref="Write"/> refuses, and Akka.Remote holds messages back.</summary>
    public const int QueueBytesMax = 4 << 20;

    private const int HeaderBytes = ControlWire.HeaderBytes;

    // The peer reads nothing at all: its process is frozen, or the network swallows what is sent.
    private static readonly TimeSpan WriteStall = TimeSpan.FromSeconds(30);

    // What was written before the end still goes out, if the peer takes it.
    private static readonly TimeSpan FlushTime = TimeSpan.FromSeconds(2);

    private readonly TlsConnection _connection;
    private readonly int _frameMax;
    private readonly Action<Address, string> _log;

    private readonly StraightLine _line;
    private readonly ParkingQueue<Frame> _frames = new();
    private readonly CancellationTokenSource _cut = new();
    private int _queued;

    /// <param name="connection">Belongs to the association from now on.</param>
    /// <param name="local">This side.</param>
    /// <param name="remote">The other side.</param>
    /// <param name="frameMax">Bytes of the largest frame, both ways.</param>
    /// <param name="line">Takes the frames that are not for Akka.Remote.</param>
    /// <param name="log">Hears why the association ended.</param>
    public ControlAssociation(TlsConnection connection, Address local, Address remote, int frameMax, StraightLine line, Action<Address, string> log)
        : base(local, remote)
    {
        _connection = connection;
        _frameMax = frameMax;
        _line = line;
        _log = log;
        connection.Stream.WriteTimeout = (int)WriteStall.TotalMilliseconds;
        _cut.Token.Register(connection.Cut);
        Ended = Task.Run(RunAsync);
    }

    /// <summary>The other side, as its certificate proves.</summary>
    public uint Node => _connection.Node;

    /// <summary>True if <see cref="WriteStraight"/> may be used: the other side knows it.</summary>
    public bool IsStraight => ControlWire.KnowsStraight(_connection.Version);

    /// <summary>Ends when the connection is closed and everybody has been told. Never fails.</summary>
    public Task Ended { get; }

    /// <summary>Queues a message.</summary>
    /// <returns>False if it was dropped, because too much waits or the association has ended.</returns>
    /// <exception cref="ArgumentException">It is larger than the largest frame, and would be refused for ever.</exception>
    public override bool Write(ByteString payload) => Write(payload, straight: false);

    /// <summary>Queues a message for the <see cref="StraightLine"/> of the other side; else as <see cref="Write(ByteString)"/>.</summary>
    public bool WriteStraight(ByteString payload) => Write(payload, straight: true);

    private bool Write(ByteString payload, bool straight)
    {
        if (payload.Length > _frameMax) throw new ArgumentException($"a message has {payload.Length} bytes; the limit is {_frameMax}");
        int size = HeaderBytes + payload.Length;
        if (Interlocked.Add(ref _queued, size) <= QueueBytesMax && _frames.TryAdd(new Frame(payload, straight))) return true;
        Interlocked.Add(ref _queued, -size);
        return false;
    }

    /// <inheritdoc/>
#pragma warning disable CS0672 // Akka.Remote's public method with a reason calls this one.
    public override void Disassociate() => End();
#pragma warning restore CS0672

    /// <summary>Ends the association once what waits is written, or after a short time. May be called often.</summary>
    public void End()
    {
        if (!_frames.End()) return;
        _cut.CancelAfter(FlushTime);
    }

    private async Task RunAsync()
    {
        Task<bool> sending = OnThread(Send, "sends to");
        Task<bool> receiving = OnThread(Receive, "receives from");
        // Everything is sent, and the peer closes the connection once it has read it. If this side closed first, data under way could be lost.
        if (await Task.WhenAny(sending, receiving) == sending && await sending) await receiving;
        _frames.End();
        await _cut.CancelAsync();
        await Task.WhenAll(sending, receiving);
        _connection.Dispose();
        // Notify the listener at once if there is one, else as soon as there is.
        _ = ReadHandlerSource.Task.ContinueWith(
            static listener => listener.Result.Notify(new Disassociated(DisassociateInfo.Unknown)),
            CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    // True if the work came to its own end.
    private Task<bool> OnThread(Action work, string does)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() =>
        {
            try
            {
                work();
                done.SetResult(true);
            }
            catch (Exception e)
            {
                // Whatever it was, the association ends by it.
                if (!_cut.IsCancellationRequested) _log(RemoteAddress, e.Message);
                done.SetResult(false);
            }
        })
        {
            IsBackground = true,
            Name = $"{does} node {Node}",
        };
        thread.Start();
        return done.Task;
    }

    private void Send()
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(HeaderBytes + _frameMax);
        try
        {
            while (_frames.Wait())
            {
                int used = Fill(buffer);
                _connection.Stream.Write(buffer, 0, used);
                Interlocked.Add(ref _queued, -used);
            }

            _connection.Stream.ShutdownAsync().Wait(_cut.Token);
        }
        catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            throw new IOException($"the peer accepted no data for {WriteStall.TotalSeconds} s", e);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // As many waiting frames as fit; the largest always does.
    private int Fill(byte[] buffer)
    {
        int used = 0;
        while (_frames.TryTake(next => used + HeaderBytes + next.Payload.Length <= buffer.Length, out Frame frame))
        {
            ControlWire.WriteHeader(buffer.AsSpan(used), frame.Payload.Length, frame.Straight);
            frame.Payload.Span.CopyTo(buffer.AsSpan(used + HeaderBytes));
            used += HeaderBytes + frame.Payload.Length;
        }

        return used;
    }

    private void Receive()
    {
        ReadHandlerSource.Task.Wait(_cut.Token);
        IHandleEventListener listener = ReadHandlerSource.Task.Result;
        while (TryRead() is { } frame)
        {
            if (frame.Straight)
                _line.Deliver(Node, frame.Payload.Memory);
            else
                listener.Notify(new InboundPayload(frame.Payload));
        }
    }

    // Null if the peer has ended in order.
    private Frame? TryRead()
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        int got = _connection.Stream.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false);
        if (got == 0) return null;
        if (got < HeaderBytes) throw new EndOfStreamException("the connection ended in the middle of a frame");
        int length = ControlWire.ReadHeader(header, _connection.Version);
        if (length < 0 || length > _frameMax) throw new InvalidDataException($"a frame has {length} bytes; the limit is {_frameMax}");
        byte[] bytes = new byte[length];
        _connection.Stream.ReadExactly(bytes);
        return new Frame(UnsafeByteOperations.UnsafeWrap(bytes), ControlWire.IsStraight(header, _connection.Version));
    }

    private readonly record struct Frame(ByteString Payload, bool Straight);
}
