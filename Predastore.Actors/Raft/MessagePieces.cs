using Google.Protobuf;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <summary>
/// Cuts a large message into frames of the control connection, and joins them. A connection keeps their order, so each sender has
/// one unfinished message at most. One that lacks a piece is dropped, and Raft sends it again. Thread-safe.
/// </summary>
internal sealed class MessagePieces
{
    /// <summary>Fits into a frame of every version.</summary>
    public const int PieceBytesMax = 120 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<uint, (ulong Id, byte[] Bytes, int Filled)> _unfinished = [];

    public static IEnumerable<MessagePiece> Split(byte[] message)
    {
        ulong id = Entropy.NextUInt64();
        for (int at = 0; at < message.Length; at += PieceBytesMax)
        {
            ByteString data = UnsafeByteOperations.UnsafeWrap(message.AsMemory(at, Math.Min(PieceBytesMax, message.Length - at)));
            yield return new MessagePiece { Id = id, Offset = (uint)at, Total = (uint)message.Length, Data = data };
        }
    }

    /// <summary>Returns the message if this was its last piece, and else null.</summary>
    public byte[]? Add(uint node, MessagePiece piece)
    {
        lock (_lock)
        {
            _unfinished.Remove(node, out (ulong Id, byte[] Bytes, int Filled) message);
            if (piece is { Offset: 0, Total: <= RaftBulk.MessageBytesMax })
                message = (piece.Id, new byte[piece.Total], 0);
            if (message.Bytes is null
                || (piece.Id, piece.Offset, piece.Total) != (message.Id, message.Filled, message.Bytes.Length)
                || !piece.Data.Span.TryCopyTo(message.Bytes.AsSpan(message.Filled)))
                return null;
            if ((message.Filled += piece.Data.Length) == message.Bytes.Length)
                return message.Bytes;
            _unfinished[node] = message;
            return null;
        }
    }
}
