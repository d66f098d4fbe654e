using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Encrypts the metadata rows of a full snapshot and of the incremental ones that follow it. It is derived from a master key, and
/// decrypts neither object data nor stored secrets, so a node may hand it to the backup command.
/// </summary>
/// <param name="MasterKey">The id of the key that it is derived from.</param>
/// <param name="Bytes">32 bytes.</param>
public sealed record RowsKey(string MasterKey, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The length of a salt.</summary>
    public const int SaltBytes = 16;

    /// <summary>For tables without confidential content. Their encryption only detects damage.</summary>
    internal static RowsKey Public { get; } = new("", new byte[32]);

    /// <summary>Derives the key for a salt.</summary>
    /// <param name="masters">The available master keys.</param>
    /// <param name="id">The id of one of them; null for the current one.</param>
    /// <param name="salt">The salt of the table set.</param>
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
    public override string ToString() => $"rows key derived from {MasterKey}";

    private static string NameOf(MasterKey key) => Shards.Crypto.MasterKey.NameOf(key.Id);
}
