using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Raft;

/// <summary>
/// Raft on the data plane.
/// <code>
/// kind 1, a message:  a RaftMessage or a ProposeRequest (see RaftWire)
///                     reply: empty, when it was handed to the replica
/// kind 2, a snapshot: length 4, big-endian | RaftMessage of that length | bytes of the snapshot to the end
///                     reply: 1 byte, 1, when everything was received, verified and made durable
///                     reply: 8 bytes, big-endian, if the message only asks how many bytes of a cut transfer have arrived
/// </code>
/// What cannot be sent is dropped: the protocol sends it again. Thread-safe.
/// </summary>
public sealed partial class RaftBulk : IAsyncDisposable
{
    /// <summary>Kind of a message on the data plane.</summary>
    public const uint MessageKind = 1;

    /// <summary>Kind of a snapshot on the data plane.</summary>
    public const uint SnapshotKind = 2;

    /// <summary>Largest message: entries of 1 MiB and what surrounds them.</summary>
    public const int MessageBytesMax = 4 << 20;

    private const int QueueMessagesMax = 256;
    private const int QueueBytesMax = 16 << 20;
    private const int JoinedBytesMax = 1 << 20;
    private const int HeadBytesMax = 64 << 10;
    private const int ChunkBytes = 256 << 10;
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(10);

    private readonly ShardClient _client;
    private readonly Func<uint, Peer?> _peerOf;
    private readonly IStateMachine _machine;
    private readonly RaftGroup _group;
    private readonly ConcurrentDictionary<uint, Lazy<Outbox>> _outboxes = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Creates it; client and machine stay the caller's.</summary>
    public RaftBulk(ShardClient client, Func<uint, Peer?> peerOf, IStateMachine machine, RaftGroup group)
    {
        _client = client;
        _peerOf = peerOf;
        _machine = machine;
        _group = group;
    }

    /// <summary>Has the links probed that messages use, because heartbeats say nothing about them. Null for none.</summary>
    public DataLinks? Links { get; init; }

    /// <summary>True while messages for the node wait or are on their way.</summary>
    public bool HasPending(uint node) => _outboxes.TryGetValue(node, out Lazy<Outbox>? outbox) && outbox.Value.Pending > 0;

    /// <summary>Queues a message for a node; drops it if the queue is full. Never waits. It must not change any more.</summary>
    /// <exception cref="ArgumentException">It is of no type that travels here.</exception>
    public void Send(uint node, IMessage message)
    {
        if (message is not (RaftMessage or ProposeRequest))
            throw new ArgumentException($"{message.Descriptor.Name} does not travel on the data plane");
        Links?.Doubt(node);
        _outboxes.GetOrAdd(node, n => new Lazy<Outbox>(() => new Outbox(this, n))).Value.Add(message);
    }

    /// <summary>Sends a snapshot. True if the other side has received and verified it; false if it refused it.</summary>
    /// <exception cref="IOException">The way broke, or the source cannot be read.</exception>
    /// <exception cref="OperationCanceledException">Cancelled, or this is being disposed.</exception>
    public async Task<bool> SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel, _stopping.Token);
        if (_peerOf(node) is not { } peer)
            return false;
        try
        {
            if (snapshot is ResumableSnapshot resumable)
            {
                message.Resumable = new SnapshotTransfer { Id = resumable.Id, Asks = true };
                ulong offset = resumable.ReadBytes == 0 ? 0 : await AskOffsetAsync(peer, message, limit.Token).ConfigureAwait(false);
                if (resumable.ReadBytes > 0 && !resumable.TryResumeAt(offset))
                    return false;
                message.Resumable = new SnapshotTransfer { Id = resumable.Id, Offset = offset, Tables = resumable.HasTables };
            }

            ReadOnlyMemory<byte> reply = await ExchangeAsync(peer, message, snapshot, limit.Token).ConfigureAwait(false);
            return reply.Length == 1 && reply.Span[0] == 1;
        }
        catch (ShardException)
        {
            return false;
        }
    }

    /// <summary>Drops what waits and cuts what is under way.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        foreach (Lazy<Outbox> outbox in _outboxes.Values)
            await outbox.Value.Loop.ConfigureAwait(false);
        _stopping.Dispose();
        _cut.Dispose();
    }

    private async Task<ulong> AskOffsetAsync(Peer peer, RaftMessage message, CancellationToken cancel)
    {
        ReadOnlyMemory<byte> reply = await ExchangeAsync(peer, message, null, cancel).ConfigureAwait(false);
        return reply.Length == sizeof(ulong) ? BinaryPrimitives.ReadUInt64BigEndian(reply.Span) : 0;
    }

    private async Task<ReadOnlyMemory<byte>> ExchangeAsync(
        Peer peer, RaftMessage message, ISnapshotSource? snapshot, CancellationToken cancel)
    {
        await using MessageExchange exchange = await _client.OpenMessageAsync(peer, SnapshotKind, cancel).ConfigureAwait(false);
        byte[] head = new byte[4 + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(head, head.Length - 4);
        message.WriteTo(head.AsSpan(4));
        await exchange.Output.WriteAsync(head, cancel).ConfigureAwait(false);
        if (snapshot is not null)
            await CopyAsync(snapshot, exchange.Output, cancel).ConfigureAwait(false);
        await exchange.CompleteAsync(cancel).ConfigureAwait(false);
        return await exchange.ReadAllAsync(16, cancel).ConfigureAwait(false);
    }

    private static async Task CopyAsync(ISnapshotSource snapshot, Stream output, CancellationToken cancel)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            while (snapshot.Read(buffer) is > 0 and int read)
                await output.WriteAsync(buffer.AsMemory(0, read), cancel).ConfigureAwait(false);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Messages to one node, one after the other.</summary>
    private sealed class Outbox
    {
        private readonly RaftBulk _bulk;
        private readonly uint _node;
        private readonly Channel<(IMessage Message, int Bytes)> _queue = Channel.CreateBounded<(IMessage, int)>(
            new BoundedChannelOptions(QueueMessagesMax) { SingleReader = true });
        private int _pending;
        private long _bytes;

        public Outbox(RaftBulk bulk, uint node)
        {
            _bulk = bulk;
            _node = node;
            Loop = Task.Run(RunAsync);
        }

        public Task Loop { get; }

        public int Pending => Volatile.Read(ref _pending);

        public void Add(IMessage message)
        {
            int bytes = message.CalculateSize();
            Interlocked.Increment(ref _pending);
            if (Interlocked.Add(ref _bytes, bytes) > QueueBytesMax || !_queue.Writer.TryWrite((message, bytes)))
                Forget(bytes);
        }

        private async Task RunAsync()
        {
            try
            {
                while (await _queue.Reader.WaitToReadAsync(_bulk._stopping.Token).ConfigureAwait(false))
                {
                    while (_queue.Reader.TryRead(out (IMessage Message, int Bytes) first))
                    {
                        if (!await TrySendAsync(RaftWire.Write(JoinWaiting(first.Message, first.Bytes))).ConfigureAwait(false))
                        {
                            // Drop the messages behind a lost one, because the peer would refuse them.
                            while (_queue.Reader.TryRead(out (IMessage Message, int Bytes) next))
                                Forget(next.Bytes);
                        }

                        Forget(first.Bytes);
                    }
                }
            }
            catch (OperationCanceledException)
            {
                // Disposed.
            }
        }

        // Each message takes a round trip. With one small append for each, the queue of a distant follower would never drain.
        private IMessage JoinWaiting(IMessage message, int bytes)
        {
            while (_queue.Reader.TryPeek(out (IMessage Message, int Bytes) next) && (bytes += next.Bytes) <= JoinedBytesMax
                && message is RaftMessage append && UnsentMessages.Join(append, next.Message as RaftMessage) is { } joined)
            {
                _queue.Reader.TryRead(out _);
                Forget(next.Bytes);
                message = joined;
            }

            return message;
        }

        private async Task<bool> TrySendAsync(byte[] payload)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_bulk._stopping.Token);
            limit.CancelAfter(MessageTimeout);
            try
            {
                if (_bulk._peerOf(_node) is not { } peer)
                    return false;
                await _bulk._client.SendMessageAsync(peer, MessageKind, payload, limit.Token).ConfigureAwait(false);
                _bulk.Links?.NoteTransfer(_node, payload.Length);
                return true;
            }
            catch (Exception)
            {
                // Go on after any error. If the outbox ended, every later message to this node would be lost.
                return false;
            }
        }

        private void Forget(int bytes)
        {
            Interlocked.Add(ref _bytes, -bytes);
            Interlocked.Decrement(ref _pending);
        }
    }
}
