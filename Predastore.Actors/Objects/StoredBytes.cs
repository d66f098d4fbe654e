using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>The bytes of one write as they are stored: under the inner seal, if there is one.</summary>
public static class StoredBytes
{
    /// <summary>How many they are.</summary>
    /// <param name="version">The version.</param>
    /// <param name="part">One of its parts; null for a version without parts.</param>
    public static long CountOf(VersionRow version, PartRow? part = null)
        => (long)(part?.Size ?? version.Size) is var plain && version.InnerSeal is null ? plain : ChunkLayout.SealedLength(plain);

    /// <summary>Changes the rows of a version, or of its one part, into those of a version without an inner seal.</summary>
    internal static QueryResult Of(QueryResult found)
    {
        if (found is not { Code: ResultCode.ResultOk, Version: { } row })
            return found;
        Part? part = found.Parts.FirstOrDefault();
        (row.Size, row.InnerSeal) = ((ulong)CountOf(row, part?.Row), null);
        if (part is null)
            return found;
        found.Parts.Clear();
        found.Data = part.Data;
        row.ClearData();
        if (part.Row.Inline is { } inline)
            row.Inline = inline;
        return found;
    }
}
