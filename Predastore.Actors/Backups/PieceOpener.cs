using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Backups;

/// <summary>Opens the pieces of a backup. One thread.</summary>
internal sealed class PieceOpener : IDisposable
{
    private byte[] _plain = [];

    /// <summary>
    /// The plain bytes of the K data shards, and room for those of the parity shards. Valid until the next call.
    /// </summary>
    /// <exception cref="InvalidDataException">These are not the bytes that were sealed.</exception>
    public Memory<byte>[] Open(BackupItem item, int piece, DataKey key, ReadOnlySpan<byte> bytes)
    {
        (Geometry geometry, IndexRange fragments, long shardBytes) = (
            item.Layout.Geometry, item.FragmentsOf(piece), item.Layout.ShardBytes);
        (int sealedBytes, int plainBytes) = (item.ShardBytesOf(piece), ShardRun.BodyBytes(fragments, shardBytes));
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
                (uint)shard, fragments.First, (int)fragments.Count, shardBytes, bytes.Slice(shard * sealedBytes, sealedBytes),
                cells[shard].Span).Ok)
                throw new InvalidDataException($"{item} is damaged in the backup");
        }

        return cells;
    }

    public void Dispose() => Array.Clear(_plain);
}
