using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>A metadata snapshot that was kept as a file (see <see cref="SnapshotFormat"/>). One thread.</summary>
public sealed class SnapshotFile : ISnapshotSource
{
    private readonly Stream _stream;

    /// <summary>Takes over a stream that begins with the snapshot and can be read again from the start.</summary>
    /// <exception cref="InvalidDataException">It is no snapshot.</exception>
    public SnapshotFile(Stream stream)
    {
        _stream = stream;
        stream.Position = 0;
        byte[] header = new byte[SnapshotFormat.HeaderBytes];
        Fill(stream, header);
        if (!header.AsSpan().StartsWith(SnapshotFormat.Magic) || BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(28)) != Crc32C.Of(header.AsSpan(0, 28)))
            throw new InvalidDataException("it is not a metadata snapshot, or it is damaged");
        Position = new LogPosition(BinaryPrimitives.ReadUInt64BigEndian(header.AsSpan(12)), BinaryPrimitives.ReadUInt64BigEndian(header.AsSpan(20)));
        stream.Position = 0;
    }

    /// <inheritdoc/>
    public LogPosition Position { get; }

    /// <summary>The number of rows, of a file that was checked.</summary>
    public ulong Rows => BinaryPrimitives.ReadUInt64BigEndian(Trailer().AsSpan(4));

    /// <summary>Reads all of it, and compares it with its checksums.</summary>
    /// <returns>The number of rows.</returns>
    /// <exception cref="InvalidDataException">It is damaged, or its end is missing.</exception>
    public ulong Check()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] head = new byte[SnapshotFormat.ChunkHeaderBytes], payload = [], end = new byte[SnapshotFormat.TrailerBytes - SnapshotFormat.ChunkHeaderBytes];
        _stream.Position = SnapshotFormat.HeaderBytes;
        while (true)
        {
            Fill(_stream, head);
            int length = BinaryPrimitives.ReadInt32BigEndian(head);
            if (length == 0)
                break;
            if (length is < 0 or > SnapshotFormat.ChunkBytesMax)
                throw new InvalidDataException("the snapshot is damaged");
            if (payload.Length < length)
                payload = new byte[length];
            Span<byte> chunk = payload.AsSpan(0, length);
            Fill(_stream, chunk);
            if (Crc32C.Of(chunk) != BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(4)))
                throw new InvalidDataException("the snapshot is damaged");
            hash.AppendData(chunk);
        }

        // The number of rows begins in the second half of what is a chunk's header elsewhere.
        Fill(_stream, end);
        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(end.AsSpan(4)) || _stream.ReadByte() >= 0)
            throw new InvalidDataException("the snapshot is damaged");
        _stream.Position = 0;
        return ((ulong)BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(4)) << 32) | BinaryPrimitives.ReadUInt32BigEndian(end);
    }

    /// <inheritdoc/>
    public int Read(Span<byte> buffer) => _stream.Read(buffer);

    /// <inheritdoc/>
    public void Dispose() => _stream.Dispose();

    internal static void WriteChunk(Stream output, ReadOnlySpan<byte> payload)
    {
        Span<byte> head = stackalloc byte[SnapshotFormat.ChunkHeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(head, payload.Length);
        BinaryPrimitives.WriteUInt32BigEndian(head[4..], Crc32C.Of(payload));
        output.Write(head);
        output.Write(payload);
    }

    internal byte[] Header() => ReadAt(0, SnapshotFormat.HeaderBytes);

    internal byte[] Trailer() => ReadAt(_stream.Length - SnapshotFormat.TrailerBytes, SnapshotFormat.TrailerBytes);

    /// <summary>The values of <see cref="Pairs"/>.</summary>
    internal IEnumerable<T> Values<T>(byte[] prefix, MessageParser<T> parser)
        where T : IMessage<T> => Pairs(prefix).Select(pair => parser.ParseFrom(pair.Value.Span));

    /// <summary>The rows whose keys begin with a prefix, of a file that was checked. Several walks may take turns.</summary>
    internal IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Pairs(byte[] prefix)
    {
        for (long offset = SnapshotFormat.HeaderBytes; BinaryPrimitives.ReadInt32BigEndian(ReadAt(offset, 4)) is > 0 and var length;)
        {
            byte[] chunk = ReadAt(offset + SnapshotFormat.ChunkHeaderBytes, length);
            offset += SnapshotFormat.ChunkHeaderBytes + length;
            for (int at = 0; at < length;)
            {
                int key = at + 8, value = key + BinaryPrimitives.ReadInt32BigEndian(chunk.AsSpan(at));
                at = value + BinaryPrimitives.ReadInt32BigEndian(chunk.AsSpan(at + 4));
                if (chunk.AsSpan(key..value).StartsWith(prefix))
                    yield return (chunk.AsMemory(key..value), chunk.AsMemory(value..at));
                else if (chunk.AsSpan(key..value).SequenceCompareTo(prefix) > 0)
                    yield break;
            }
        }
    }

    private byte[] ReadAt(long offset, int length)
    {
        byte[] bytes = new byte[length];
        _stream.Position = offset;
        Fill(_stream, bytes);
        _stream.Position = 0;
        return bytes;
    }

    private static void Fill(Stream stream, Span<byte> buffer)
    {
        if (stream.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) < buffer.Length)
            throw new InvalidDataException("the end of the snapshot is missing");
    }
}
