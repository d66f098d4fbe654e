using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Backups;

/// <summary>Decrypts and authenticates the pieces of a backup. Not thread-safe.</summary>
internal sealed class PieceDecryptor : IDisposable
{
    private byte[] _plain = [];

    /// <summary>
    /// The plaintext of the K data shards, followed by buffers for the parity shards. Valid until the next call.
    /// </summary>
    /// <exception cref="InvalidDataException">The piece fails authentication.</exception>
    public Memory<byte>[] Decrypt(BackupItem item, int piece, DataKey key, ReadOnlySpan<byte> bytes)
    {
        Geometry geometry = item.Layout.Geometry;
        IndexRange fragments = item.FragmentsOf(piece);
        long shardBytes = item.Layout.ShardBytes;
        (int encryptedBytes, int plainBytes) = (item.ShardBytesOf(piece), ShardRun.BodyBytes(fragments, shardBytes));
        if (_plain.Length < geometry.Total * plainBytes)
        {
            Array.Clear(_plain);
            _plain = new byte[geometry.Total * plainBytes];
        }

        Memory<byte>[] cells =
            [.. Enumerable.Range(0, geometry.Total).Select(shard => _plain.AsMemory(shard * plainBytes, plainBytes))];
        using var opener = new FragmentOpener(key, item.Hash, item.Row.WriteId);
        for (int shard = 0; shard < geometry.K; shard++)
        {
            if (bytes.Length != item.BytesOf(piece) || !opener.OpenShardRun(
                (uint)shard, fragments.First, (int)fragments.Count, shardBytes,
                bytes.Slice(shard * encryptedBytes, encryptedBytes), cells[shard].Span).Ok)
                throw new InvalidDataException($"{item} is damaged in the backup");
        }

        return cells;
    }

    public void Dispose() => Array.Clear(_plain);
}
