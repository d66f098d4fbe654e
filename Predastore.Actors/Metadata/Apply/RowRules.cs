using System.Text;
using Google.Protobuf.Collections;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Limits and conversions of rows that several appliers share.</summary>
internal static class RowRules
{
    public const uint PartNumberMax = 10_000;

    private const int KeyBytesMax = 1024;
    private const int ForeignIdBytesMax = 1024;

    public static bool ValidKey(string key) => key.Length > 0 && Encoding.UTF8.GetByteCount(key) <= KeyBytesMax;

    /// <summary>True if a version id that another store has issued can be stored.</summary>
    public static bool ValidForeignId(string id) => Encoding.UTF8.GetByteCount(id) <= ForeignIdBytesMax;

    /// <summary>The size that clients see, given the size that is stored.</summary>
    public static ulong PlainSize(ulong stored, bool hasInnerSeal)
        => hasInnerSeal ? (ulong)ChunkLayout.PlainLength((long)stored) : stored;

    public static VersionRow WithoutData(VersionRow row)
    {
        VersionRow copy = row.Clone();
        copy.ClearData();
        return copy;
    }

    public static void Assign<T>(RepeatedField<T> target, IEnumerable<T> source)
    {
        target.Clear();
        target.AddRange(source);
    }
}
