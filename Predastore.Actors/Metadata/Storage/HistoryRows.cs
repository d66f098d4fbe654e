using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>Reads the tokens of <c>history.proto</c>.</summary>
internal static class HistoryRows
{
    /// <summary>A target keeps more tokens of former keys than a source sends, because a missing one proves a rollback.</summary>
    public const int RetiredKeptMax = 16, RetiredSentMax = 4;

    public static byte[] KeyOf(HistoryToken token, bool inbound)
        => [.. PrefixOf(token.KeyId), .. inbound ? KeySchema.BytesOf(token.Origin) : []];

    /// <summary>The rows of one replication key, in both directions; without a key, all rows.</summary>
    public static List<HistoryRow> Read(MetadataReader rows, string? keyId = null) =>
    [
        .. rows.Page(keyId is null ? [KeySchema.HistoryTable] : PrefixOf(keyId), [], int.MaxValue)
            .Select(row => HistoryRow.Parser.ParseFrom(row.Value)),
    ];

    /// <summary>The row of a chain; one with the number 0 if it has not begun.</summary>
    public static HistoryRow Find(IEnumerable<HistoryRow> rows, string keyId, uint origin, bool inbound)
        => rows.FirstOrDefault(row => row.Inbound == inbound && row.Token.KeyId == keyId && row.Token.Origin == origin)
            ?? new HistoryRow { Inbound = inbound, Token = new HistoryToken { KeyId = keyId, Origin = origin } };

    /// <summary>The rows of former keys between sites, newest first.</summary>
    public static IEnumerable<HistoryRow> Retired(IEnumerable<HistoryRow> rows, bool inbound)
        => rows.Where(row => row.Retired && row.Inbound == inbound).OrderByDescending(row => row.Index);

    private static byte[] PrefixOf(string keyId) => [KeySchema.HistoryTable, .. Encoding.UTF8.GetBytes(keyId), 0];
}
