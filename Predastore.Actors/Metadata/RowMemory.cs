using Google.Protobuf.Collections;

namespace Predastore.Actors.Metadata;

/// <summary>
/// Estimates the memory of parsed rows. Clients choose their sizes, so a count of rows bounds nothing: a page also ends at
/// <see cref="PageBytesMax"/>, and a gateway charges what it holds. Pure.
/// </summary>
public static class RowMemory
{
    /// <summary>A page ends with the row that reaches this. It fits 1,000 brief entries with the longest keys.</summary>
    public const int PageBytesMax = 3 << 20;

    // The objects of a row and of a name with its value, without their text. Text takes two bytes for each one stored.
    private const int RowBytes = 700, BucketBytes = 300, PairBytes = 100;

    public static long Of(ListEntry entry) => RowBytes + (2L * entry.CommonPrefix.Length) + entry switch
    {
        { Version: { } row } => (2L * (row.Key.Length + row.ForeignId.Length)) + Of(row.Attributes, row.Tags),
        { Upload: { } row } => (2L * row.Key.Length) + Of(row.Attributes, row.Tags),
        _ => 0,
    };

    public static long Of(BucketRow row) => BucketBytes + row.CalculateSize() + (PairBytes * row.Tags.Count);

    public static long Of(IdentityRow row) => RowBytes + (2L * row.CalculateSize()) + (PairBytes * row.Tags.Count);

    /// <summary>The stored bytes of the settings of a bucket.</summary>
    public static int DocumentBytes(BucketRow row) => row.Documents.Count == 0 ? 0 : row.Documents.Values.Sum(one => one.Length);

    private static long Of(Attributes? attributes, RepeatedField<Pair> tags)
    {
        long bytes = attributes is null ? 0 : (2L * attributes.CalculateSize()) + (PairBytes * attributes.UserMetadata.Count);
        for (int at = 0; at < tags.Count; at++)
            bytes += PairBytes + (2L * (tags[at].Name.Length + tags[at].Value.Length));
        return bytes;
    }
}
