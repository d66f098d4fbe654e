using Predastore.Actors.Client;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>Proves that a backup can be restored with the given master keys: decrypts all its data, and writes nothing.</summary>
public static class TrialRestore
{
    /// <returns>What the backup lacks.</returns>
    /// <exception cref="InvalidDataException">A piece cannot be decrypted.</exception>
    public static async Task<LostData> RunAsync(
        BackupRows rows, IBackupData data, MasterKeys masters, CancellationToken cancel)
    {
        using var keys = new KeyCache(masters);
        using var decryptor = new PieceDecryptor();
        var lost = new LostData();
        foreach (BackupItem item in rows.Items())
        {
            using DataKey key = keys.Unwrap(item.Bucket, item.Row.Keys);
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                if (await data.ReadAsync(item, piece, isWanted: true, cancel).ConfigureAwait(false) is { } bytes)
                    decryptor.Decrypt(item, piece, key, bytes.Span);
                else
                    lost.Add(item.Row, LossKind.Unreadable);
            }
        }

        return lost;
    }
}
