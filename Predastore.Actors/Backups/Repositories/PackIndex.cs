using System.Buffers.Binary;
using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A piece in a pack.</summary>
/// <param name="Key">See <see cref="PackIndex.KeyOf"/>.</param>
/// <param name="Slot">Its number in the pack. It does not change when a prune compacts the pack.</param>
/// <param name="Offset">Its offset in the file.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Crc">CRC32C of its bytes.</param>
internal sealed record PackEntry(ReadOnlyMemory<byte> Key, int Slot, int Offset, int Bytes, uint Crc)
{
    public bool Fits(ReadOnlySpan<byte> piece) => piece.Length == Bytes && Crc32C.Of(piece) == Crc;
}

/// <summary>
/// The index of a pack. A pack bundles many pieces into one file, so that small objects do not cost a request each. Numbers are
/// big-endian.
/// <code>
/// pack      the pieces (see BackupItem, without their first byte), an entry for each, the trailer
/// entry     data id 32, mark 16, number of the piece 4, slot 4, length 4, CRC32C 4. Keys and slots ascend
/// trailer   SHA-256 of the entries 32, their number 4, magic 8 "PDPACK\0\1"
/// </code>
/// </summary>
internal sealed class PackIndex(StoredFile file, PackEntry[] entries)
{
    public const int SlotsMax = 1 << 16, KeyBytes = 52, EntryBytes = KeyBytes + 12, TrailerBytes = 44;

    private readonly int[] _slots = [.. entries.Select(entry => entry.Slot)];

    public static ReadOnlySpan<byte> Magic => "PDPACK\0\u0001"u8;

    public StoredFile File => file;

    public IReadOnlyList<PackEntry> Entries => entries;

    /// <summary>The key of a piece, which is the same in every pack.</summary>
    public static byte[] KeyOf(BackupItem item, int piece)
    {
        byte[] key = [.. item.Row.DataId.Span, .. item.Mark.Span, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(^4), piece);
        return key;
    }

    /// <summary>Null if the file is missing or its index is damaged.</summary>
    public static async Task<PackIndex?> ReadAsync(IRepositoryFiles files, StoredFile file, CancellationToken cancel)
    {
        if (file.Bytes is < TrailerBytes or > int.MaxValue)
            return null;
        int end = (int)file.Bytes - TrailerBytes;
        byte[]? trailer = await files.ReadAsync(file.Name, end, TrailerBytes, cancel).ConfigureAwait(false);
        if (trailer is not { Length: TrailerBytes })
            return null;
        int count = BinaryPrimitives.ReadInt32BigEndian(trailer.AsSpan(SHA256.HashSizeInBytes));
        if (!trailer.AsSpan().EndsWith(Magic) || count is < 1 or > SlotsMax || count * EntryBytes > end)
            return null;
        int start = end - (count * EntryBytes);
        byte[]? index = await files.ReadAsync(file.Name, start, end - start, cancel).ConfigureAwait(false);
        if (index?.Length != end - start || !trailer.AsSpan().StartsWith(SHA256.HashData(index)))
            return null;
        return Parse(index, start) is { } all ? new PackIndex(file, all) : null;
    }

    /// <summary>Reads the index and the whole file. Null if the file is missing or truncated, or its index is damaged.</summary>
    public static async Task<(PackIndex Index, byte[] Bytes)?> ReadWholeAsync(
        IRepositoryFiles files, StoredFile file, CancellationToken cancel)
    {
        if (await ReadAsync(files, file, cancel).ConfigureAwait(false) is not { } index)
            return null;
        byte[]? bytes = await files.ReadAsync(file.Name, cancel).ConfigureAwait(false);
        return bytes is not null && bytes.Length == file.Bytes ? (index, bytes) : null;
    }

    public PackEntry? Find(int slot) => Array.BinarySearch(_slots, slot) is >= 0 and var at ? entries[at] : null;

    private static PackEntry[]? Parse(byte[] index, int dataBytes)
    {
        var all = new PackEntry[index.Length / EntryBytes];
        int offset = 0;
        for (int at = 0; at < all.Length; offset += all[at++].Bytes)
        {
            ReadOnlySpan<byte> numbers = index.AsSpan((at * EntryBytes) + KeyBytes);
            int slot = BinaryPrimitives.ReadInt32BigEndian(numbers), bytes = BinaryPrimitives.ReadInt32BigEndian(numbers[4..]);
            if (slot <= (at == 0 ? -1 : all[at - 1].Slot) || slot >= SlotsMax || bytes <= 0 || bytes > dataBytes - offset)
                return null;
            uint crc = BinaryPrimitives.ReadUInt32BigEndian(numbers[8..]);
            all[at] = new PackEntry(index.AsMemory(at * EntryBytes, KeyBytes), slot, offset, bytes, crc);
        }

        return offset == dataBytes ? all : null;
    }
}
