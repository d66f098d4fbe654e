using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Serialization;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Raft;

/// <content>What peers send: messages and snapshots.</content>
public sealed partial class RaftBulk
{
    private readonly SemaphoreSlim _receiving = new(1);
    private readonly CutTransfers<Incoming> _cut = new(TimeProvider.System);

    /// <summary>Takes a message (kind 1) and hands it to the replica.</summary>
    /// <exception cref="ShardException">It is malformed, too large, or not from the node that it names.</exception>
    public async ValueTask HandleMessageAsync(Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
    {
        ReadOnlyMemory<byte> payload = await MessageBody.ReadAsync(input, MessageBytesMax, "Raft message", cancel)
            .ConfigureAwait(false);
        IMessage message = Parse(RaftWire.Read, payload);
        if (message is not (RaftMessage or ProposeRequest))
            throw Malformed($"it is a {message.Descriptor.Name}");
        RequireSender(RaftWire.SenderOf(message), peer);
        _group.Deliver(message);
    }

    /// <summary>Takes a snapshot (kind 2), puts it beside the state and tells the replica where it is.</summary>
    /// <exception cref="ShardException">
    /// It is not for this replica, from an old copy, damaged, or another one is being received.
    /// </exception>
    public async ValueTask HandleSnapshotAsync(Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
    {
        RaftMessage message = await ReadHeadAsync(input, cancel).ConfigureAwait(false);
        RequireSender(message.From, peer);
        RaftStatus status = _group.Status;
        if (status.Phase != RaftPhase.Running)
            throw new ShardException(ShardError.Unavailable, $"the replica is {status.Phase}");
        if (message.Type != MessageType.MessageSnapshot || message.Snapshot is null || ReplicaId.From(message.To) != status.Id
            || !message.ClusterId.Span.SequenceEqual(status.ClusterId.ToByteArray(bigEndian: true)))
            throw new ShardException(ShardError.Refused, "the snapshot is meant for another replica");
        if (!await _receiving.WaitAsync(0, CancellationToken.None).ConfigureAwait(false))
            throw new ShardException(ShardError.Busy, "this replica is already receiving a snapshot");
        byte[] reply = [1];
        try
        {
            if (!await _group.AdmitsAsync(message, MessageTimeout, cancel).ConfigureAwait(false))
                throw new ShardException(ShardError.Refused, "the sender's directory is a copy or an old backup");

            if (message.Resumable is { Asks: true })
            {
                reply = new byte[sizeof(ulong)];
                BinaryPrimitives.WriteUInt64BigEndian(reply, BytesOfCut(message));
            }
            else
            {
                // This replica chooses the name of the folder itself, and never uses one that the sender gives.
                message.Snapshot.Folder = await ReceiveAsync(message, input, cancel).ConfigureAwait(false);
                _group.Received(message);
            }
        }
        catch (InvalidDataException error)
        {
            throw new ShardException(ShardError.Mismatch, "the snapshot is incomplete or damaged", error);
        }
        catch (TimeoutException error)
        {
            throw new ShardException(ShardError.Unavailable, "the replica does not respond", error);
        }
        finally
        {
            _receiving.Release();
        }

        await output.WriteAsync(reply, cancel).ConfigureAwait(false);
    }

    private ulong BytesOfCut(RaftMessage message)
    {
        if (_cut.Take(message.From.Node) is not { } cut)
            return 0;
        ulong bytes = cut.Id == message.Resumable.Id ? cut.Bytes : 0;
        _cut.Keep(message.From.Node, cut);
        return bytes;
    }

    private Incoming BeginOrResume(RaftMessage message)
    {
        (ulong id, ulong offset) = (message.Resumable?.Id ?? 0, message.Resumable?.Offset ?? 0);
        if (offset > 0)
        {
            return BytesOfCut(message) == offset && _cut.Take(message.From.Node) is { } cut
                ? cut
                : throw new ShardException(ShardError.Refused, $"this replica does not have the first {offset} bytes of the snapshot");
        }

        // At most one received state lies beside the one in use.
        _cut.DropAll();
        var position = new LogPosition(message.Snapshot.Index, message.Snapshot.Term);
        return new Incoming(id, message.Resumable is { Tables: true } ? _machine.ReceiveTables(position) : _machine.ReceiveSnapshot(position));
    }

    private async Task<string> ReceiveAsync(RaftMessage message, Stream input, CancellationToken cancel)
    {
        Incoming? transfer = null;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);

        // Only a failure of the connection leaves a sink that can go on.
        bool reading = false;
        try
        {
            transfer = BeginOrResume(message);
            while (true)
            {
                reading = true;
                int read = await input.ReadAsync(buffer.AsMemory(0, ChunkBytes), cancel).ConfigureAwait(false);
                reading = false;
                if (read == 0)
                    return transfer.Sink.Complete();
                transfer.Sink.Write(buffer.AsSpan(0, read));
                transfer.Bytes += (ulong)read;
            }
        }
        catch (Exception error) when (!reading && error is IOException or InvalidDataException)
        {
            // The sender sees only a broken connection.
            _group.NotReceived(SnapshotFailure.Of(error));
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            if (reading && transfer!.Id != 0)
                _cut.Keep(message.From.Node, transfer);
            else
                transfer?.Dispose();
        }
    }

    private static async Task<RaftMessage> ReadHeadAsync(Stream input, CancellationToken cancel)
    {
        try
        {
            byte[] length = new byte[4];
            await input.ReadExactlyAsync(length, cancel).ConfigureAwait(false);
            uint bytes = BinaryPrimitives.ReadUInt32BigEndian(length);
            if (bytes > HeadBytesMax)
                throw Malformed($"its header has {bytes} bytes");
            byte[] head = new byte[bytes];
            await input.ReadExactlyAsync(head, cancel).ConfigureAwait(false);
            return Parse(bytes => RaftMessage.Parser.ParseFrom(bytes.Span), head);
        }
        catch (EndOfStreamException error)
        {
            throw new ShardException(ShardError.Malformed, "the snapshot header is truncated", error);
        }
    }

    private static T Parse<T>(Func<ReadOnlyMemory<byte>, T> read, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return read(bytes);
        }
        catch (InvalidDataException error)
        {
            throw Malformed(error.Message);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new ShardException(ShardError.Malformed, "it is not a valid Raft message", error);
        }
    }

    // A node may speak only for itself. A vote in the name of another replica would break every guarantee of the group.
    private static void RequireSender(Replica? from, PeerIdentity peer)
    {
        if (from is null || from.Node != peer.Node)
            throw new ShardException(ShardError.Refused, $"node {peer.Node} sent a message in the name of another node");
    }

    private static ShardException Malformed(string what) => new(ShardError.Malformed, $"a Raft message is malformed: {what}");

    // The id is 0 if the sender cannot resume.
    private sealed record Incoming(ulong Id, ISnapshotSink Sink) : IDisposable
    {
        public ulong Bytes { get; set; }

        public void Dispose() => Sink.Dispose();
    }
}
