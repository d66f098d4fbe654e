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

/// <summary>
/// Verifies the shards on the disks of one stopped node, and writes missing or damaged ones from the data of a backup. Each
/// shard goes where its row names it. Shards that the rows do not name stay. For one use.
/// </summary>
/// <param name="disk">The files.</param>
/// <param name="databases">The indexes.</param>
/// <param name="masters">Null to look only whether the shards exist.</param>
public sealed class DiskRestore(IDisk disk, IOrderedKvFactory databases, MasterKeys? masters) : IDisposable
{
    private const int RunBytesMax = BackupItem.PieceFragments * FragmentLayout.FragmentBytesMax;

    private readonly KeyCache? _keys = masters is null ? null : new(masters);
    private readonly Dictionary<uint, RestoredDisk> _disks = [];
    private readonly byte[] _sealed = new byte[RunBytesMax];
    private readonly PieceDecryptor _opener = new();

    /// <summary>The storage ids of other nodes, which cannot be checked from here.</summary>
    public HashSet<uint> Elsewhere { get; init; } = [];

    /// <summary>True to look only whether surviving shards exist, because reading them takes too long.</summary>
    public bool SkipsContent { get; init; }

    /// <summary>Is told how many of how many bytes of objects are done.</summary>
    public Action<long, long>? Reached { get; init; }

    /// <summary>What could not be recovered.</summary>
    public LostData Lost { get; } = new();

    /// <summary>Shards that were found intact where their rows name them.</summary>
    public long Intact { get; private set; }

    /// <summary>Shards that were found intact on another disk of this node.</summary>
    public long Moved { get; private set; }

    /// <summary>Shards that were written.</summary>
    public long Restored { get; private set; }

    /// <summary>Shards that belong on these disks, and that the backup cannot give.</summary>
    public long Missing { get; private set; }

    /// <summary>The storage ids that may have shards in a backup.</summary>
    public static IEnumerable<uint> StorageIdsOf(BackupRows rows) => InUse(rows).Select(row => row.Id);

    /// <param name="rows">The metadata of the backup.</param>
    /// <param name="data">Its data; null if it has none.</param>
    /// <param name="disks">The data directories of the node.</param>
    /// <param name="cancel">Ends it, and leaves the disks unfinished.</param>
    /// <exception cref="IOException">A disk fails, or the data ends too early.</exception>
    /// <exception cref="InvalidDataException">The data does not belong to the metadata.</exception>
    public async Task RunAsync(BackupRows rows, IBackupData? data, IReadOnlyList<FoundDisk> disks, CancellationToken cancel)
    {
        if (disks.Count == 0)
            return;
        StorageRow[] storages = [.. InUse(rows)];
        foreach (FoundDisk found in disks)
        {
            // Without data an empty directory stays empty, so that the node takes it for a new disk and heals it.
            StorageRow? filled = data is null ? null : Array.Find(storages, storage => storage.Id == found.StorageId);
            if ((found.Identity ?? (filled is null ? null : RestoredDisk.NewIdentity(rows.Cluster(), filled))) is { } identity)
                _disks[found.StorageId] = new RestoredDisk(disk, databases, found, identity);
        }

        (long done, long total) = (0, rows.StoredBytes());
        foreach (BackupItem item in rows.Items())
        {
            cancel.ThrowIfCancellationRequested();
            await RestoreAsync(item, data, cancel).ConfigureAwait(false);
            Reached?.Invoke(done += (long)item.Row.StoredBytes, total);
        }

        foreach (RestoredDisk restored in _disks.Values)
            restored.Finish();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (RestoredDisk restored in _disks.Values)
            restored.Dispose();
        _keys?.Dispose();
        _opener.Dispose();
    }

    private static IEnumerable<StorageRow> InUse(BackupRows rows) => rows.Storages().Where(row => row.State != StorageState.StorageRemoved);

    private async Task RestoreAsync(BackupItem item, IBackupData? data, CancellationToken cancel)
    {
        using DataKey? key = _keys?.Unwrap(item.Bucket, item.Row.Keys);
        DataKey? check = SkipsContent ? null : key;
        int[] own = [.. Enumerable.Range(0, item.Row.Placement.Count).Where(at => !Elsewhere.Contains(item.Row.Placement[at]))];
        List<int> lacking = [];
        foreach (int shard in own)
        {
            if (DiskOf(item, shard) is { } named && await named.HasAsync(item, shard, check, cancel).ConfigureAwait(false))
                Intact++;
            else
                lacking.Add(shard);
        }

        if (data is not null)
            await RefillAsync(item, key!, data, lacking, cancel).ConfigureAwait(false);
        foreach (int shard in lacking.ToArray())
        {
            foreach (RestoredDisk other in _disks.Values.Where(one => one != DiskOf(item, shard)))
                Moved += await other.HasAsync(item, shard, check, cancel).ConfigureAwait(false) && lacking.Remove(shard) ? 1 : 0;
        }

        // The loss of a whole disk explains a missing shard. Any other cause may have hit the other nodes as well.
        Missing += lacking.Count;
        if (lacking.Count > item.Row.ParityShards)
            Lost.Add(item.Row, LossKind.Unreadable);
        else if (own.Length - lacking.Count < item.Row.DataShards && lacking.Exists(IsUnexplained))
            Lost.Add(item.Row, LossKind.Unconfirmed);

        bool IsUnexplained(int shard)
            => DiskOf(item, shard) is not null && (data is not null || !item.Row.Missing.Contains((uint)shard));
    }

    private RestoredDisk? DiskOf(BackupItem item, int shard) => _disks.GetValueOrDefault(item.Row.Placement[shard]);

    // Removes the shards that it has written from the list.
    private async Task RefillAsync(BackupItem item, DataKey key, IBackupData data, List<int> lacking, CancellationToken cancel)
    {
        Target[] targets =
            [.. lacking.Where(at => DiskOf(item, at) is not null).Select(at => new Target(item, at, DiskOf(item, at)!))];
        for (int piece = 0; piece < item.Pieces; piece++)
        {
            if (await data.ReadAsync(item, piece, targets.Length > 0, cancel).ConfigureAwait(false) is { } bytes)
                await WriteAsync(item, key, piece, bytes, targets, cancel).ConfigureAwait(false);
        }

        Restored += targets.Count(target => target.End() && lacking.Remove(target.Shard));
    }

    private async Task WriteAsync(
        BackupItem item, DataKey key, int piece, ReadOnlyMemory<byte> bytes, Target[] targets, CancellationToken cancel)
    {
        Memory<byte>[] cells = _opener.Decrypt(item, piece, key, bytes.Span);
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
