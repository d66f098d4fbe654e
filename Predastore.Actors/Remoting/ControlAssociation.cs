using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Shards;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Remoting;

/// <summary>
/// One association of Akka.Remote on a TLS connection of its own. A message is a frame of <see cref="ControlWire"/>. Thread-safe.
/// </summary>
/// <remarks>
/// It reads and writes on threads of its own: a heartbeat that waited for a place in the thread pool behind a burst of uploads would cost a
/// busy node its leadership and its membership. Whoever flushes writes the frames itself as far as the socket takes them at once, so the
/// sending thread wakes only if the peer is behind.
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
    private readonly Lock _writing = new();
    private readonly byte[] _outgoing;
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
        _outgoing = new byte[HeaderBytes + frameMax];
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

    /// <summary>The bytes that wait to be written.</summary>
    public int QueuedBytes => Volatile.Read(ref _queued);

    /// <summary>Ends when the connection is closed and everybody has been told. Never fails.</summary>
    public Task Ended { get; }

    /// <summary>Queues a message.</summary>
    /// <returns>False if it was dropped, because too much waits or the association has ended.</returns>
    /// <exception cref="ArgumentException">It is larger than the largest frame, and would be refused for ever.</exception>
    public override bool Write(ByteString payload)
    {
        bool queued = Write(payload, straight: false);
        Flush();
        return queued;
    }

    /// <summary>
    /// Queues a message for the <see cref="StraightLine"/> of the other side, until the next <see cref="Flush"/>; else as <see cref="Write(ByteString)"/>.
    /// </summary>
    public bool WriteStraight(ByteString payload) => Write(payload, straight: true);

    /// <summary>Lets the queued messages leave. Never blocks.</summary>
    public void Flush()
    {
        if (Volatile.Read(ref _queued) > 0 && !TrySendAll())
            _frames.Wake();
    }

    private bool Write(ByteString payload, bool straight)
    {
        if (payload.Length > _frameMax) throw new ArgumentException($"a message has {payload.Length} bytes; the limit is {_frameMax}");
        int size = HeaderBytes + payload.Length;
        if (Interlocked.Add(ref _queued, size) <= QueueBytesMax && _frames.TryAdd(new Frame(payload, straight), wake: false)) return true;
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
        try
        {
            while (_frames.Wait())
            {
                lock (_writing)
                {
                    _connection.Blocking?.SendUnsent();
                    SendSome();
                }
            }

            lock (_writing)
                _connection.EndSending();
        }
        catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            throw new IOException($"the peer accepted no data for {WriteStall.TotalSeconds} s", e);
        }
    }

    // False if the sending thread has work left.
    private bool TrySendAll()
    {
        if (_connection.Blocking is not { } socket || !BlockingSocketStream.CanHurry || !_writing.TryEnter())
            return false;
        try
        {
            socket.Hurried = true;
            while (!socket.HasUnsent)
            {
                if (!SendSome())
                    return true;
            }

            // The sending thread wakes only for a frame. This one is not sent.
            _frames.TryAdd(default, wake: false);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException)
        {
            // The connection is broken or closed, and the receiving thread tells everybody.
            _connection.Cut();
        }
        finally
        {
            socket.Hurried = false;
            _writing.Exit();
        }

        return false;
    }

    private bool SendSome()
    {
        int used = Fill(_outgoing);
        WorkCounter.PeerBytes.Add(used);
        if (used > 0)
            _connection.Stream.Write(_outgoing, 0, used);
        Interlocked.Add(ref _queued, -used);
        return used > 0;
    }

    // As many waiting frames as fit; the largest always does.
    private int Fill(byte[] buffer)
    {
        int used = 0;
        while (_frames.TryTake(next => next.Payload is null || used + HeaderBytes + next.Payload.Length <= buffer.Length, out Frame frame))
        {
            if (frame.Payload is null)
                continue;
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
        byte[] buffer = new byte[HeaderBytes + _frameMax];
        int filled = 0;
        while (_connection.Stream.Read(buffer.AsSpan(filled)) is > 0 and int read)
        {
            int taken;
            using (_line.Hold())
                taken = Deliver(buffer.AsSpan(0, filled + read), listener);
            filled += read - taken;
            if (taken > 0)
                buffer.AsSpan(taken, filled).CopyTo(buffer);
        }

        if (filled > 0) throw new EndOfStreamException("the connection ended in the middle of a frame");
    }

    // Delivers the frames that are whole, and returns their bytes.
    private int Deliver(ReadOnlySpan<byte> bytes, IHandleEventListener listener)
    {
        int taken = 0;
        while (bytes.Length - taken >= HeaderBytes)
        {
            ReadOnlySpan<byte> header = bytes.Slice(taken, HeaderBytes);
            int length = ControlWire.ReadHeader(header, _connection.Version);
            if (length < 0 || length > _frameMax) throw new InvalidDataException($"a frame has {length} bytes; the limit is {_frameMax}");
            if (bytes.Length - taken < HeaderBytes + length)
                break;
            ByteString payload = ByteString.CopyFrom(bytes.Slice(taken + HeaderBytes, length));
            if (ControlWire.IsStraight(header, _connection.Version))
            {
                _line.Deliver(Node, payload.Memory);
            }
            else
            {
                _line.Adopt(this);
                listener.Notify(new InboundPayload(payload));
            }

            taken += HeaderBytes + length;
        }

        return taken;
    }

    private readonly record struct Frame(ByteString? Payload, bool Straight);
}
