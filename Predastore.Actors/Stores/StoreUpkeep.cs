using Akka.Event;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>Looks after one store: watches its space, compacts it, checks doubtful shards, and says when it must be opened anew. Not thread-safe.</summary>
internal sealed class StoreUpkeep(
    SegmentStore store, uint storageId, IExtentVerifier? verifier, Action<StoreTrouble>? reopen, RunAside aside, ILoggingAdapter log)
{
    /// <summary>Shards waiting to be checked at most; the next read of one that does not fit asks again.</summary>
    public const int ChecksMax = 1024;

    private const long CompactStepBytes = 16L << 20;

    // Opening needs free space, because RocksDB turns its log into a table.
    private const long ReopenBytesMin = 64L << 20;
    private const int ReopenPercentMin = 1;

    // The reserve grows with the log of the index, so it is enough unless it is nearly used up.
    private const long ReopenReserveBytesMin = 2L << 20;

    private readonly HashSet<ShardRow> _checks = [];
    private bool _checking;
    private bool _compacting;
    private bool _noRoom;
    private volatile SpaceState _space;
    private volatile bool _reopenAsked;

    /// <summary>False while a failed write is no reason to open the store anew, because it was opened a moment ago.</summary>
    public bool MayReopen { get; set; }

    /// <summary>Runs an action after a pause, on the thread of this class. Without it compaction never pauses.</summary>
    public Action<TimeSpan, Action>? After { get; init; }

    /// <summary>Queues a shard to be verified.</summary>
    public void Check(ShardRow shard)
    {
        if (verifier is not null && _checks.Count < ChecksMax && _checks.Add(shard))
            CheckNext();
    }

    /// <summary>Does what is due. The host calls this every few seconds.</summary>
    public void LookAfter()
    {
        if (Inspect())
            Compact();
    }

    /// <summary>The part of <see cref="LookAfter"/> that waits for the disk, for one other thread at a time.</summary>
    /// <returns>True if the store may be compacted.</returns>
    public bool Inspect()
    {
        if (_reopenAsked)
            return false;
        if (store.LookForFiles() is { } missing)
        {
            AskReopen(new StoreTrouble(missing, IndexLost: false, Vanished: true));
            return false;
        }

        // A failing disk may not open again, and a rebuilt index would lack the shards that it cannot read just now.
        if (!store.Health.TakesWrites)
            return false;
        if (((store.Health.IsSound ? store.IndexDamage : null)
            ?? (store.Health.TakeIndexDamage() ? "a part of it cannot be read" : null)) is { } damage)
        {
            AskReopen(new StoreTrouble(damage, IndexLost: true));
            return false;
        }

        StoreStats stats = store.Stats();
        SpaceState space = stats.Space;
        if (space != _space)
        {
            _space = space;
            if (space == SpaceState.Normal)
                log.Info("Disk {0} has enough free space again", storageId);
            else
                log.Warning(space == SpaceState.Full ? "Disk {0} is full" : "Disk {0} is low on space", storageId);
        }

        if (store.Failure is { } failure)
        {
            // Do not close the store before there is enough space to open it again, because a closed store cannot even be read.
            DiskSpace disk = stats.Disk;
            if (MayReopen && store.Health.IsSound
                && (disk.FreeBytes >= Math.Min(ReopenBytesMin, disk.TotalBytes / 100 * ReopenPercentMin)
                || store.ReserveBytes >= ReopenReserveBytesMin))
                AskReopen(new StoreTrouble(failure, IndexLost: false));
            return false;
        }

        return true;
    }

    private void AskReopen(StoreTrouble trouble)
    {
        _reopenAsked = true;
        reopen?.Invoke(trouble);
    }

    private void CheckNext()
    {
        if (_checking || _checks.Count == 0)
            return;
        _checking = true;
        ShardRow shard = _checks.First();
        aside(() => store.Verify(shard, verifier!), () =>
        {
            _checking = false;
            _checks.Remove(shard);
            CheckNext();
        });
    }

    /// <summary>Begins a step of compaction, unless one is running.</summary>
    public void Compact()
    {
        if (_compacting || !store.Health.IsSound)
            return;
        _compacting = true;
        CompactionStep? done = null;
        long began = TimeProvider.System.GetTimestamp();
        aside(() => done = TryCompact(), () => OnCompacted(done, TimeProvider.System.GetElapsedTime(began)));
    }

    private CompactionStep? TryCompact()
    {
        try
        {
            return store.CompactStep(CompactStepBytes, verifier);
        }
        catch (Exception error)
        {
            log.Error(error, "Compaction of disk {0} failed", storageId);
            return null;
        }
    }

    private void OnCompacted(CompactionStep? done, TimeSpan took)
    {
        _compacting = false;
        if (done is { } step && step.NoRoom != _noRoom)
        {
            _noRoom = step.NoRoom;
            if (_noRoom)
                log.Warning("Disk {0} has too little free space for compaction; delete objects or add disks", storageId);
        }

        foreach (ShardRow damaged in done?.Damaged ?? [])
            log.Warning("Cannot compact shard {0} of {1} on disk {2}, because it is damaged", damaged.Key.ShardIndex, damaged.Key.ObjectHash, storageId);
        if (done is not { More: true, NoRoom: false })
            return;
        TimeSpan pause = CompactionPace.PauseAfter(took, _space);
        if (After is null || pause == TimeSpan.Zero)
        {
            Compact();
            return;
        }

        _compacting = true;
        After(pause, () =>
        {
            _compacting = false;
            if (!_reopenAsked && store.Failure is null)
                Compact();
        });
    }
}
