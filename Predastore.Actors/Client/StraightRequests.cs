using System.Buffers.Binary;
using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Remoting;

namespace Predastore.Actors.Client;

/// <summary>
/// Carries metadata requests and their replies on the <see cref="StraightLine"/> of one actor system. Akka.Remote would pass
/// every one of them through the same two threads. Here the thread pool does the work, and many messages share one write.
/// Thread-safe.
/// <code>
/// type 1 (0x40 a request, 0x41 a reply) | ID of the request 8, big-endian | MetadataRequest or MetadataReply to the end
/// </code>
/// </summary>
internal sealed class StraightRequests
{
    private const byte RequestType = StraightLine.FirstRequestType, ReplyType = RequestType + 1;
    private const int HeadBytes = 1 + sizeof(ulong), ResultBytesMax = 120_000;

    // The queue of a control connection must keep room for heartbeats.
    private const int QueuedBytesMax = ControlAssociation.QueueBytesMax / 4;

    // Beyond those that the endpoint handles, so that a pool that is stuck does not collect requests for ever.
    private const int ReceivedMax = 4 * MetadataEndpoint.RequestsMax;

    private readonly StraightLine _line;
    private readonly MetadataEndpoint? _endpoint;
    private readonly ConcurrentDictionary<(uint Node, ulong Id), TaskCompletionSource<ReadOnlyMemory<byte>>> _asked = [];

    // A late reply to an earlier process must match no request of this one.
    private ulong _lastId = (ulong)Random.Shared.NextInt64();
    private int _received;

    /// <param name="line">It serves this line from now on.</param>
    /// <param name="endpoint">Null on a node without a replica.</param>
    public StraightRequests(StraightLine line, MetadataEndpoint? endpoint)
    {
        (_line, _endpoint) = (line, endpoint);
        line.ReceiveRequests(Receive);
    }

    /// <summary>Null if the request was not sent, and must take another way.</summary>
    public Task<MetadataReply>? TryAsk(uint node, MetadataRequest request, TimeSpan timeout, CancellationToken cancel)
    {
        if (_line.QueuedBytes(node) > QueuedBytesMax)
            return null;
        ulong id = Interlocked.Increment(ref _lastId);
        var reply = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[(node, id)] = reply;
        if (TrySend(node, RequestType, id, request))
            return AwaitAsync(node, id, reply.Task.WaitAsync(timeout, cancel));
        _asked.TryRemove((node, id), out _);
        return null;
    }

    private static MetadataReply Unavailable(string why)
        => new() { Outcome = MetadataReply.Types.Outcome.Unavailable, Message = why };

    private async Task<MetadataReply> AwaitAsync(uint node, ulong id, Task<ReadOnlyMemory<byte>> reply)
    {
        try
        {
            return MetadataReply.Parser.ParseFrom((await reply.ConfigureAwait(false)).Span);
        }
        finally
        {
            _asked.TryRemove((node, id), out _);
        }
    }

    private bool TrySend(uint node, byte type, ulong id, IMessage message)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(HeadBytes + message.CalculateSize());
        bytes[0] = type;
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(1), id);
        message.WriteTo(bytes.AsSpan(HeadBytes));
        if (!_line.TrySend(node, UnsafeByteOperations.UnsafeWrap(bytes)))
            return false;
        _line.FlushSoon();
        return true;
    }

    // This thread also delivers heartbeats, so it only hands the message on.
    private void Receive(uint node, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeadBytes)
            return;
        (byte type, ulong id) = (bytes.Span[0], BinaryPrimitives.ReadUInt64BigEndian(bytes.Span[1..]));
        if (type == ReplyType && _asked.TryGetValue((node, id), out TaskCompletionSource<ReadOnlyMemory<byte>>? asked))
            asked.TrySetResult(bytes[HeadBytes..]);
        if (type != RequestType)
            return;
        if (_endpoint is null || Volatile.Read(ref _received) >= ReceivedMax)
        {
            TrySend(node, ReplyType, id, Unavailable(_endpoint is null ? "this node has no replica" : "this node is overloaded"));
            return;
        }

        Interlocked.Increment(ref _received);
        ThreadPool.UnsafeQueueUserWorkItem(_ => _ = AnswerAsync(node, id, bytes[HeadBytes..]), state: null);
    }

    private async Task AnswerAsync(uint node, ulong id, ReadOnlyMemory<byte> bytes)
    {
        Interlocked.Decrement(ref _received);
        MetadataRequest request;
        try
        {
            request = MetadataRequest.Parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            TrySend(node, ReplyType, id, Unavailable("the request is malformed"));
            return;
        }

        MetadataReply reply = await _endpoint!.HandleAsync(request, CancellationToken.None).ConfigureAwait(false);
        int room = Math.Min(MetadataEndpoint.ControlBytesMax, QueuedBytesMax - _line.QueuedBytes(node));
        reply = MetadataEndpoint.Fit(request, reply, room);

        // Only a command without a write ID can have a result that fits no frame.
        TrySend(node, ReplyType, id, reply.CalculateSize() <= ResultBytesMax
            ? reply
            : new MetadataReply { Outcome = MetadataReply.Types.Outcome.Unknown, Message = "the result is too large" });
    }
}
