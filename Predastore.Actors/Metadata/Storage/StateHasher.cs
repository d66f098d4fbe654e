using System.Buffers.Binary;
using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// SHA-256 over the rows of a range, or all rows, in key order (key length 4, key, value length 4, value), in steps. It keeps no
/// cursor between steps, because a cursor keeps compacted files on the disk. One thread at a time.
/// </summary>
internal sealed class StateHasher(IKvView view, StateRange? range = null) : IDisposable
{
    private readonly IncrementalHash _sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _next = range?.From.ToByteArray() ?? [];
    private long _bytesLeft = range is { BytesMax: > 0 and <= long.MaxValue } ? (long)range.BytesMax : long.MaxValue;

    /// <summary>Once there is a hash, it covers the keys below this one. Empty if it reaches the last key.</summary>
    public byte[] End { get; private set; } = [];

    /// <summary>Hashes only the keys of kept results, whose values two releases may have worded differently.</summary>
    public bool SkipsResults { get; init; }

    /// <summary>Reads about so many bytes. Returns the hash after the last row, and null before.</summary>
    public byte[]? Step(long bytes)
    {
        using IKvCursor cursor = view.Cursor();
        for (cursor.Seek(_next); cursor.Valid && bytes > 0; cursor.Next())
        {
            int read = Append(cursor.Key) + Append(SkipsResults && cursor.Key is [KeySchema.ResultTable, ..] ? [] : cursor.Value);
            (bytes, _bytesLeft) = (bytes - read, _bytesLeft - read);
            if (_bytesLeft <= 0)
            {
                // The end must follow from the hashed rows alone, so that equal hashes have equal ends.
                End = [.. cursor.Key, 0];
                return _sha.GetHashAndReset();
            }
        }

        if (!cursor.Valid)
            return _sha.GetHashAndReset();

        _next = cursor.Key.ToArray();
        return null;
    }

    public void Dispose() => _sha.Dispose();

    private int Append(ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, bytes.Length);
        _sha.AppendData(length);
        _sha.AppendData(bytes);
        return length.Length + bytes.Length;
    }
}
