using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>Seals the rows of a full snapshot and of the differences that follow it. It opens no object and no secret.</summary>
/// <param name="MasterKey">The id of the key that it is derived from.</param>
/// <param name="Bytes">32 bytes.</param>
public sealed record RowsKey(string MasterKey, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The length of a salt.</summary>
    public const int SaltBytes = 16;

    /// <summary>For tables that hide nothing. Their seal only finds damage.</summary>
    internal static RowsKey Public { get; } = new("", new byte[32]);

    /// <summary>Derives the key for a salt.</summary>
    /// <param name="masters">The keys at hand.</param>
    /// <param name="id">Which of them; null for the one in force.</param>
    /// <param name="salt">Of the tables.</param>
    /// <returns>Null if that master key is not among them.</returns>
    public static RowsKey? Derive(MasterKeys masters, string? id, ReadOnlySpan<byte> salt)
    {
        MasterKey? master = id is null ? masters.Current : masters.All.FirstOrDefault(key => NameOf(key) == id);
        return master is null ? null : new RowsKey(NameOf(master), (byte[])
        [
            .. master.Mark([.. "predastore/1/backup-rows/1\0"u8, .. salt]),
            .. master.Mark([.. "predastore/1/backup-rows/2\0"u8, .. salt]),
        ]);
    }

    /// <inheritdoc/>
    public override string ToString() => $"key of rows under {MasterKey}";

    private static string NameOf(MasterKey key) => Shards.Crypto.MasterKey.NameOf(key.Id);
}
