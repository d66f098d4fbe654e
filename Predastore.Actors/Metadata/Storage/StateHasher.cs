using System.Buffers.Binary;
using System.Security.Cryptography;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// SHA-256 over all rows in key order (key length 4, key, value length 4, value), in steps. It keeps no cursor between steps,
/// because a cursor keeps compacted files on the disk. One thread at a time.
/// </summary>
internal sealed class StateHasher(IKvView view) : IDisposable
{
    private readonly IncrementalHash _sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _next = [];

    /// <summary>Hashes only the keys of kept results, whose values two releases may have worded differently.</summary>
    public bool SkipsResults { get; init; }

    /// <summary>Reads about so many bytes. Returns the hash after the last row, and null before.</summary>
    public byte[]? Step(long bytes)
    {
        using IKvCursor cursor = view.Cursor();
        for (cursor.Seek(_next); cursor.Valid && bytes > 0; cursor.Next())
            bytes -= Append(cursor.Key) + Append(SkipsResults && cursor.Key is [KeySchema.ResultTable, ..] ? [] : cursor.Value);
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
