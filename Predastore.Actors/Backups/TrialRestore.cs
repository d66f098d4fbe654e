using Predastore.Actors.Client;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Backups;

/// <summary>Decrypts the data of a backup as a restore does, and writes nothing.</summary>
public static class TrialRestore
{
    /// <returns>The versions that the backup lacks.</returns>
    /// <exception cref="InvalidDataException">A piece does not open.</exception>
    public static async Task<IEnumerable<LostVersion>> RunAsync(
        BackupRows rows, IBackupData data, MasterKeys masters, CancellationToken cancel)
    {
        using var keys = new KeyCache(masters);
        using var opener = new PieceOpener();
        var lost = new LostData();
        foreach (BackupItem item in rows.Items())
        {
            using DataKey key = keys.Unwrap(item.Bucket, item.Row.Keys);
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                if (await data.ReadAsync(item, piece, isWanted: true, cancel).ConfigureAwait(false) is { } bytes)
                    opener.Open(item, piece, key, bytes.Span);
                else
                    lost.Add(item.Row, LossKind.Unreadable);
            }
        }

        return lost.Versions(rows);
    }
}
