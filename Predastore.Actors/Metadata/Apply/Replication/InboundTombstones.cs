using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Keeps a delayed request from undoing a newer one, such as an old offer that would bring a deleted version back. Each request
/// names the log index at which the source read it. A deletion leaves a tombstone with that index, and offers of the slot that
/// were read earlier are stale. The source also sends a <b>low-water mark</b>, below which it has nothing in flight. All requests
/// below the mark are stale, so a tombstone is dropped once the mark has passed it. No timer decides.
/// </summary>
internal sealed class InboundTombstones(MetadataWriter rows, InboundStreamRow stream)
{
    private const long CountMax = 100_000;
    private const int SweptPerCommandMax = 2000;

    /// <summary>True if further deletions must wait until the low-water mark advances.</summary>
    public bool IsFull => stream.InboundTombstones >= CountMax;

    /// <summary>True if the source must read the slot again before the target accepts it.</summary>
    public bool IsStale(ulong readIndex, VersionRow row)
    {
        if (Planted.Has(PlantedBug.NoFloor))
            return false;
        return readIndex < stream.LowWaterMark || readIndex < IndexAt(KeyOf(row));
    }

    /// <summary>Records a deletion.</summary>
    public void Add(ulong readIndex, VersionRow row)
    {
        byte[] key = KeyOf(row);
        Store(key, IndexAt(key), readIndex);
    }

    /// <summary>
    /// A version has come back into its slot. If the slot has a tombstone it advances, so that a delayed copy of the deletion
    /// does not remove the version.
    /// </summary>
    public void Advance(ulong readIndex, VersionRow row)
    {
        byte[] key = KeyOf(row);
        if (IndexAt(key) is { } previous)
            Store(key, previous, readIndex);
    }

    public void SweepBelowLowWaterMark() => Sweep(stream.LowWaterMark, SweptPerCommandMax);

    /// <summary>Many are left to a task, and the stream gets another id, under which it has none.</summary>
    public void Clear(ApplyContext context)
    {
        if (stream.InboundTombstones <= SweptPerCommandMax || !context.HasFeature(Feature.StoreTasks))
        {
            Sweep(ulong.MaxValue, int.MaxValue);
            return;
        }

        context.Core.StartTask(StoreTasks.Deleting(KeySchema.OfStream(KeySchema.InboundTombstoneTable, stream.Id)));
        context.Core.StartTask(StoreTasks.Deleting(KeySchema.OfStream(KeySchema.InboundTombstoneIndexTable, stream.Id)));
        (stream.Id, stream.InboundTombstones) = (++rows.Counters().LastLink, 0);
    }

    private void Store(byte[] key, ulong? previous, ulong readIndex)
    {
        if (Planted.Has(PlantedBug.NoGrave))
            return;
        if (previous >= readIndex)
            return;
        stream.InboundTombstonesFrom =
            stream.InboundTombstones > 0 ? Math.Min(stream.InboundTombstonesFrom, readIndex) : readIndex;
        if (previous is { } index)
            rows.Delete(KeySchema.InboundTombstoneInOrder(stream.Id, index, key));
        else
            stream.InboundTombstones++;
        rows.PutRaw(key, KeySchema.BytesOf(readIndex));
        rows.PutRaw(KeySchema.InboundTombstoneInOrder(stream.Id, readIndex, key), key);
    }

    private void Sweep(ulong below, int limit)
    {
        if (Planted.Has(PlantedBug.GravesKept))
            return;
        if (stream.InboundTombstones == 0 || stream.InboundTombstonesFrom >= below)
            return;
        const byte Table = KeySchema.InboundTombstoneIndexTable;
        byte[] from = KeySchema.Numbered(Table, stream.Id, stream.InboundTombstonesFrom);
        foreach ((byte[] indexKey, byte[] tombstoneKey) in rows.Page(KeySchema.OfStream(Table, stream.Id), from, limit))
        {
            stream.InboundTombstonesFrom = KeySchema.NumberIn(indexKey);
            if (stream.InboundTombstonesFrom >= below && below != ulong.MaxValue)
                return;
            rows.Delete(indexKey);
            rows.Delete(tombstoneKey);
            stream.InboundTombstones--;
        }
    }

    private ulong? IndexAt(byte[] key) => stream.InboundTombstones > 0 ? rows.InboundTombstone(key) : null;

    private byte[] KeyOf(VersionRow row) => KeySchema.Slot(KeySchema.InboundTombstoneTable, stream.Id, row.Key, row.Slot);
}
