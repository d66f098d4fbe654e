using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>Builds a pack in memory. <see cref="PackIndex"/> describes the format.</summary>
internal sealed class PackBuilder
{
    private readonly ArrayBufferWriter<byte> _pack = new(), _entries = new();

    public int Count => _entries.WrittenCount / PackIndex.EntryBytes;

    /// <summary>The length that the pack would have now.</summary>
    public int Bytes => _pack.WrittenCount + _entries.WrittenCount + PackIndex.TrailerBytes;

    public void Add(ReadOnlySpan<byte> key, int slot, ReadOnlySpan<byte> piece)
    {
        Span<byte> entry = _entries.GetSpan(PackIndex.EntryBytes);
        key.CopyTo(entry);
        BinaryPrimitives.WriteInt32BigEndian(entry[PackIndex.KeyBytes..], slot);
        BinaryPrimitives.WriteInt32BigEndian(entry[(PackIndex.KeyBytes + 4)..], piece.Length);
        BinaryPrimitives.WriteUInt32BigEndian(entry[(PackIndex.KeyBytes + 8)..], Crc32C.Of(piece));
        _entries.Advance(PackIndex.EntryBytes);
        _pack.Write(piece);
    }

    /// <summary>Returns the finished pack and starts an empty one. The bytes are valid until the next piece is added.</summary>
    public ReadOnlyMemory<byte> Finish()
    {
        byte[] count = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(count, Count);
        _pack.Write(_entries.WrittenSpan);
        _pack.Write([.. SHA256.HashData(_entries.WrittenSpan), .. count, .. PackIndex.Magic]);
        ReadOnlyMemory<byte> bytes = _pack.WrittenMemory;
        _pack.ResetWrittenCount();
        _entries.ResetWrittenCount();
        return bytes;
    }
}
