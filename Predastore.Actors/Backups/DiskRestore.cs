using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;
using ExtentRequest = Predastore.Shards.Segments.ExtentRequest;
using ExtentWriter = Predastore.Shards.Segments.ExtentWriter;

namespace Predastore.Actors.Backups;

/// <summary>Fills the empty disks of one stopped node from the data of a backup. Each shard goes where its row names it. For one use.</summary>
public sealed class DiskRestore(IDisk disk, IOrderedKvFactory databases, MasterKeys masters) : IDisposable
{
    private const int RunBytesMax = BackupItem.PieceFragments * FragmentLayout.FragmentBytesMax;

    private readonly KeyCache _keys = new(masters);
    private readonly Dictionary<uint, RestoredDisk> _disks = [];
    private readonly byte[] _sealed = new byte[RunBytesMax];
    private readonly PieceOpener _opener = new();

    /// <summary>Shards that were written.</summary>
    public long Restored { get; private set; }

    /// <summary>Shards that belong on these disks, and that the backup cannot give.</summary>
    public long Missing { get; private set; }

    /// <summary>The storage ids that may have shards in a backup.</summary>
    public static IEnumerable<uint> StorageIdsOf(BackupRows rows) => InUse(rows).Select(row => row.Id);

    /// <param name="rows">The metadata of the backup.</param>
    /// <param name="data">Its data.</param>
    /// <param name="folders">The empty folders by storage id.</param>
    /// <param name="cancel">Ends it, and leaves the disks unfinished.</param>
    /// <exception cref="IOException">A disk fails, or the data ends too early.</exception>
    /// <exception cref="InvalidDataException">The data does not belong to the metadata.</exception>
    public async Task RunAsync(BackupRows rows, IBackupData data, IReadOnlyDictionary<uint, string> folders, CancellationToken cancel)
    {
        ClusterRow cluster = rows.Cluster();
        foreach (StorageRow storage in InUse(rows).Where(storage => folders.ContainsKey(storage.Id)))
            _disks[storage.Id] = new RestoredDisk(disk, databases, folders[storage.Id], cluster, storage);
        if (_disks.Count == 0)
            return;
        foreach (BackupItem item in rows.Items())
        {
            Target[] targets = [.. item.Row.Placement.Index().Where(place => _disks.ContainsKey(place.Item)).Select(place => new Target(item, place.Index, _disks[place.Item]))];
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                if (await data.ReadAsync(item, piece, targets.Length > 0, cancel).ConfigureAwait(false) is { } bytes)
                    await WriteAsync(item, piece, bytes, targets, cancel).ConfigureAwait(false);
            }

            int kept = targets.Count(target => target.End());
            (Restored, Missing) = (Restored + kept, Missing + targets.Length - kept);
        }

        foreach (RestoredDisk restored in _disks.Values)
            restored.Finish();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (RestoredDisk restored in _disks.Values)
            restored.Dispose();
        _keys.Dispose();
        _opener.Dispose();
    }

    private static IEnumerable<StorageRow> InUse(BackupRows rows) => rows.Storages().Where(row => row.State != StorageState.StorageRemoved);

    private async Task WriteAsync(BackupItem item, int piece, ReadOnlyMemory<byte> bytes, Target[] targets, CancellationToken cancel)
    {
        using DataKey key = _keys.Unwrap(item.Bucket, item.Row.Keys);
        Memory<byte>[] cells = _opener.Open(item, piece, key, bytes.Span);
        Geometry geometry = item.Layout.Geometry;
        if (geometry.M > 0)
            geometry.Code.Encode([.. cells.Take(geometry.K).Select(cell => (ReadOnlyMemory<byte>)cell)], cells.AsSpan(geometry.K));
        using var sealer = new FragmentSealer(key, item.Hash, item.Row.WriteId);
        foreach (Target target in targets)
        {
            int length = sealer.SealShardRun((uint)target.Shard, (ulong)item.FragmentsOf(piece).First, piece == item.Pieces - 1, cells[target.Shard].Span, _sealed);
            target.Digest.AppendFragments(_sealed.AsSpan(0, length));
            await target.Writer.WriteAsync(_sealed.AsMemory(0, length), cancel).ConfigureAwait(false);
        }
    }

    private sealed record Target(BackupItem Item, int Shard, RestoredDisk Disk)
    {
        public ShardDigest Digest { get; } = new();

        public ExtentWriter Writer { get; } = Disk.Store.Reserve(new ExtentRequest(
            new ShardKey(Item.Hash, (uint)Shard), Item.Row.WriteId, Guid.NewGuid(), (ushort)Item.Row.DataShards, (ushort)Item.Row.ParityShards,
            FragmentLayout.SealedBytes(Item.Layout.ShardBytes)));

        // Keeps the shard only if it is the one that its row names. After a lost piece it is not.
        public bool End()
        {
            using ShardDigest digest = Digest;
            ReadOnlySpan<byte> named = Item.Row.Digests[Shard].Span;
            bool isWhole = named.SequenceEqual(digest.Finish());
            if (isWhole)
                Disk.Keep(Writer, Digests.ToNumber(named));
            else
                Writer.Abort();
            return isWhole;
        }
    }
}
