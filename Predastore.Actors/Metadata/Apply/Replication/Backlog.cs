using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// The queue of what a stream has yet to send. A target may be offline for days, so the queue must not grow with every write.
/// An entry therefore names a <b>slot</b> (one version id of a key, or its null version), not a change: the worker sends what the
/// slot holds when it reads it. <see cref="BacklogWork"/> names the states of an entry. Invariants:
/// <list type="bullet">
/// <item>a stream has at most one entry for each slot;</item>
/// <item>each entry is in exactly one index, waiting or failing, ordered by the time of its oldest unsent change;</item>
/// <item>the counters of the stream equal the sums over its entries, and its two "since" times are lower bounds.</item>
/// </list>
/// </summary>
internal sealed class Backlog(ApplyContext context)
{
    private readonly MetadataWriter _rows = context.Rows;

    public BacklogEntry? Find(ReplicationStreamRow stream, VersionRow row) => _rows.Backlog(stream.Id, row.Key, row.Slot);

    /// <summary>Enqueues a version that was written or updated.</summary>
    public void EnqueueVersion(ReplicationStreamRow stream, VersionRow row, bool slotWasEmpty) => Update(stream, row, entry =>
    {
        bool isFirstChange = entry.First == entry.Last;
        entry.SlotWasEmpty |= slotWasEmpty && isFirstChange;
        (entry.Live, entry.Size) = (true, row.Size);

        // The null slot holds one version after another, so the deletion of an earlier one still has to be sent.
        if (!row.IsNull)
            entry.Removed = null;
    });

    /// <summary>Enqueues the permanent deletion of a version.</summary>
    public void EnqueueDeletion(ReplicationStreamRow stream, VersionRow tombstone)
        => Update(stream, tombstone, entry =>
        {
            // A restore can put an older null version back. Its tombstone would not delete the newer one at the target.
            bool isOlder = entry.Removed is not null && Stamp.IsBelow(tombstone.Position, entry.Removed.Position)
                && context.HasFeature(Feature.Rewind);
            (entry.Live, entry.Size, entry.Removed) = (false, 0, isOlder ? entry.Removed : tombstone);
        });

    /// <summary>Enqueues an existing version that the target may lack, for a scan, a comparison or a rejoin.</summary>
    public void Requeue(ReplicationStreamRow stream, VersionRow row)
    {
        // The recovery point goes back to the time of the write. A null version also stands for those that it has replaced,
        // whose times are not known.
        long writtenMs = row.IsNull ? Math.Min(row.ModifiedMs, _rows.Bucket(stream.BucketId)!.CreatedMs) : row.ModifiedMs;
        LowerRecoveryPoint(stream, writtenMs);

        // The entry itself joins the back of the queue. Among old times, each seek would step over all the deleted index rows
        // of what the scan has sent already.
        Update(stream, row, entry =>
        {
            (entry.Live, entry.Size) = (true, row.Size);
            (entry.SlotWasEmpty, entry.Again) = (false, entry.Last);
        });
    }

    /// <summary>Enqueues a deletion from an earlier time. The slot has no entry.</summary>
    public void RequeueDeletion(ReplicationStreamRow stream, VersionRow tombstone, long deletedMs)
    {
        LowerRecoveryPoint(stream, deletedMs);
        Update(stream, tombstone, entry => (entry.Removed, entry.Again) = (tombstone, entry.Last));
    }

    /// <summary>Cancels the sending of the version in a slot. The deletion of an earlier version stays enqueued.</summary>
    public void Withdraw(ReplicationStreamRow stream, VersionRow row)
    {
        BacklogEntry? entry = Find(stream, row);
        if (entry?.Work is BacklogWork.Deletion or BacklogWork.DeletionThenVersion)
        {
            Update(stream, row, kept => (kept.Live, kept.Size) = (false, 0));
            return;
        }

        if (entry is not null)
            Remove(stream, entry);

        // A held change will need the record to find the replica.
        if (new HeldChanges(_rows, stream).Find(row) is null)
            S3ReplicaRecords.Remove(_rows, stream, row.Key, row.Slot);
    }

    /// <summary>Records one more change of a slot, and ends the backoff of its entry.</summary>
    public void Update(ReplicationStreamRow stream, VersionRow row, Action<BacklogEntry> change)
    {
        BacklogEntry? before = Find(stream, row);
        BacklogEntry entry = before?.Clone()
            ?? new BacklogEntry { Key = row.Key, Slot = row.Slot, First = stream.Changes + 1, SinceMs = long.MaxValue };
        (entry.Last, entry.NextMs) = (++stream.Changes, 0);

        // The entry keeps its position in the queue. Otherwise a key that changes all the time would starve unnoticed.
        long sinceMs = Math.Min(entry.SinceMs, context.TimeMs);
        if (Planted.Has(PlantedBug.DueRowMovedBack))
            sinceMs = context.TimeMs;
        entry.SinceMs = Math.Max(0, sinceMs);
        change(entry);
        Store(stream, before, entry);
    }

    /// <summary>Stores an entry in place of <paramref name="before"/>, which is null for a new one.</summary>
    public void Store(ReplicationStreamRow stream, BacklogEntry? before, BacklogEntry entry)
    {
        bool keepsIndexRow = before is not null && before.SinceMs == entry.SinceMs && before.HasFailed == entry.HasFailed;
        if (before is not null)
        {
            Count(stream, before, -1);
            if (!keepsIndexRow)
                _rows.Delete(KeySchema.BacklogInOrder(stream.Id, before));
        }

        if (entry.HasFailed)
            stream.FailingSinceMs = stream.Failing > 0 ? Math.Min(stream.FailingSinceMs, entry.SinceMs) : entry.SinceMs;
        else
            stream.WaitingSinceMs = stream.HasWaiting ? Math.Min(stream.WaitingSinceMs, entry.SinceMs) : entry.SinceMs;
        Count(stream, entry, 1);
        byte[] key = KeyOf(stream, entry);
        _rows.Put(key, entry);
        if (!keepsIndexRow)
            _rows.PutRaw(KeySchema.BacklogInOrder(stream.Id, entry), key);
    }

    public void Remove(ReplicationStreamRow stream, BacklogEntry entry)
    {
        Count(stream, entry, -1);
        _rows.Delete(KeySchema.BacklogInOrder(stream.Id, entry));
        _rows.Delete(KeyOf(stream, entry));
    }

    /// <summary>Raises the "since" times of a stream to those of its oldest entries.</summary>
    public void RefreshOldest(ReplicationStreamRow stream)
    {
        if (stream.HasWaiting)
            stream.WaitingSinceMs = OldestMs(KeySchema.WaitingTable, stream, stream.WaitingSinceMs);
        if (stream.Failing > 0)
            stream.FailingSinceMs = OldestMs(KeySchema.FailingTable, stream, stream.FailingSinceMs);
    }

    // The seek begins at the known bound, because it would step over each deleted row that is not compacted yet.
    private long OldestMs(byte index, ReplicationStreamRow stream, long boundMs)
    {
        byte[] from = KeySchema.Numbered(index, stream.Id, (ulong)boundMs);
        return (long)KeySchema.NumberIn(_rows.Page(KeySchema.OfStream(index, stream.Id), from, 1)[0].Key);
    }

    private void LowerRecoveryPoint(ReplicationStreamRow stream, long timeMs)
        => stream.AgainSinceMs = Math.Min(stream.Again > 0 ? stream.AgainSinceMs : context.TimeMs, timeMs);

    private static void Count(ReplicationStreamRow stream, BacklogEntry entry, int sign)
    {
        long bytes = sign * (long)entry.Size;
        if (Planted.Has(PlantedBug.DueBytesOnlyGrow))
            bytes = Math.Max(bytes, 0);
        stream.Backlog += sign;
        stream.BacklogBytes += bytes;
        stream.Failing += entry.HasFailed ? sign : 0;
        stream.Again += entry.IsRequeued ? sign : 0;
    }

    private static byte[] KeyOf(ReplicationStreamRow stream, BacklogEntry entry)
        => KeySchema.Slot(KeySchema.BacklogTable, stream.Id, entry.Key, entry.Slot);
}
