using System.Buffers.Binary;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// The client tokens of the latest renames. A client whose response was lost repeats its request, possibly at another node.
/// Without the token, the repetition would fail, or rename an object that was written since.
/// </summary>
internal static class RenameTokens
{
    /// <summary>The number of tokens that are kept. Another number needs a feature level.</summary>
    public const uint TokensMax = 100_000;

    public static byte[] CountKey { get; } = [KeySchema.RenameTokenTable, 0];

    /// <summary>The version that the rename with this token made, NOT_FOUND, or TAKEN if it had other parameters.</summary>
    public static QueryResult Find(MetadataReader rows, RenameToken token)
    {
        if (rows.View.Get(KeyOf(token.Id.Span)) is not { } stored)
            return new QueryResult { Code = ResultCode.ResultNotFound };
        RenameTokenRow row = RenameTokenRow.Parser.ParseFrom(stored);
        return row.Parameters == token.Parameters ? new() { Version = row.Version } : new() { Code = ResultCode.ResultTaken };
    }

    /// <summary>Stores a new token, and forgets the oldest one if the table is full.</summary>
    public static void Add(MetadataWriter rows, RenameToken token, VersionRow renamed)
    {
        ulong count = rows.View.Get(CountKey) is { } stored ? BinaryPrimitives.ReadUInt64BigEndian(stored) : 0;
        byte[] slot = [KeySchema.RenameTokenTable, 1, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(slot.AsSpan(2), (uint)(count % TokensMax));
        if (rows.View.Get(slot) is { } oldest)
            rows.Delete(KeyOf(oldest));
        rows.PutRaw(slot, token.Id.ToByteArray());

        var version = new VersionRow { Position = renamed.Position, IsNull = renamed.IsNull };
        rows.Put(KeyOf(token.Id.Span), new RenameTokenRow { Parameters = token.Parameters, Version = version });
        byte[] next = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(next, count + 1);
        rows.PutRaw(CountKey, next);
    }

    private static byte[] KeyOf(ReadOnlySpan<byte> id) => [KeySchema.RenameTokenTable, 2, .. id];
}
