using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Applies <see cref="ChangeLink"/>: what the worker of a stream reports, and what an administrator asks of it. Clients go on
/// writing while the worker sends. Invariant: an entry leaves the backlog only if the target has acknowledged its last change.
/// A repeated report does no harm.
/// </summary>
internal sealed class StreamUpdates(ApplyContext context, StreamCache streams, Backlog backlog, StreamLifecycle lifecycle)
{
    private const int RowsPerCommandMax = 1000;

    // The time of the next attempt is replicated state, so this backoff cannot change without a feature level.
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(1), RetryMax = TimeSpan.FromMinutes(5);

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Apply(ChangeLink change)
    {
        if (_rows.Stream(change.Link) is not { } stored || (stored.State == ReplicationStreamState.Removed && change.Sweep == 0))
            return Refuse(ResultCode.ResultNotFound, "The bucket does not replicate there any more.");
        if (change.Remove && stored.Site)
            return InvalidState("This belongs to the standby site. End it with 's3d admin site leave'.");
        if (change is { HasPaused: true, Paused: false } && _rows.Site() is { IsPausingAllStreams: true })
            return Refuse(ResultCode.ResultConflict, "Replication is still being paused after a rollback. Try again.");
        ReplicationStreamRow stream = streams.Get(change.Link);
        if (stream.State == ReplicationStreamState.Removed)
            lifecycle.Sweep(stream, (int)Math.Min(change.Sweep, RowsPerCommandMax));
        else if (change.Remove)
            lifecycle.Remove(stream);
        else
            Update(stream, change);
        return new CommandResult { Links = new ReplicationPage { Links = { stream } } };
    }

    private void Update(ReplicationStreamRow stream, ChangeLink change)
    {
        // Null while the stream drains.
        BucketRow? bucket = _rows.SourceOf(stream);
        if (bucket is not null && (change.Rescan || HasTargetChanged(stream, change)))
            stream.RestartScan();
        UpdateStatus(stream, change);
        foreach (AcknowledgedEntry report in change.Acknowledged)
            RecordAttempt(stream, bucket, report);
        foreach (WatchedKey expired in change.Unwatch)
            StoreWatch(stream, expired, removes: true);
        if (bucket?.LinkOf(stream) is { } link)
        {
            if (change.ScanLimit > 0 && stream.Scanning && bucket.Move is null)
                new StreamScan(context, backlog, stream, link).Advance((int)Math.Min(change.ScanLimit, RowsPerCommandMax));
            new ComparisonProgress(context, backlog, stream, link).Apply(change);
        }

        if (change.Take)
            stream.Taken = stream.Changes;
        backlog.RefreshOldest(stream);
        if (stream is { State: ReplicationStreamState.Draining, Backlog: 0 })
            StreamLifecycle.End(stream);
    }

    // A target that was restored or created again may lack what it has acknowledged.
    private static bool HasTargetChanged(ReplicationStreamRow stream, ChangeLink change)
    {
        if (Planted.Has(PlantedBug.NewTargetNotWalked))
            return false;
        return change.Peer is not null && stream.Peer is not null && !change.Peer.Equals(stream.Peer);
    }

    private void UpdateStatus(ReplicationStreamRow stream, ChangeLink change)
    {
        stream.Peer = change.Peer ?? stream.Peer;
        if (change.HasPaused)
            stream.Paused = change.Paused;
        if (change.Error is { Fault: ReplicationFaultKind.None })
        {
            (stream.Error, stream.ErrorSinceMs) = (null, 0);
        }
        else if (change.Error is not null)
        {
            if (stream.Error is null)
                stream.ErrorSinceMs = context.TimeMs;
            stream.Error = change.Error;
        }
    }

    private void RecordAttempt(ReplicationStreamRow stream, BucketRow? bucket, AcknowledgedEntry report)
    {
        if (report.Watch is not null)
            StoreWatch(stream, report.Watch, removes: false);
        BacklogEntry? entry = _rows.Backlog(stream.Id, report.Key, report.Slot);
        if (report.Copy is not null && (entry is not null || _rows.InSlot(stream.BucketId, report.Key, report.Slot) is not null))
            S3ReplicaRecords.Put(_rows, stream, report.Key, report.Slot, report.Copy);

        // An entry that began after the worker's read is not the one that it has sent.
        if (report.CopyOnly || entry is null || entry.First > report.Last)
            return;
        bool hasChangedSinceRead = entry.Last != report.Last;
        if (Planted.Has(PlantedBug.SettledDespiteChange))
            hasChangedSinceRead = false;

        if (report.Error is null)
            Acknowledge(stream, entry, report, hasChangedSinceRead);
        else if (!hasChangedSinceRead)
            ScheduleRetry(stream, bucket, entry, report.Error);
    }

    // A delayed command must not end or weaken the watch for a later request.
    private void StoreWatch(ReplicationStreamRow stream, WatchedKey watch, bool removes)
    {
        byte[] key = KeySchema.Slots(KeySchema.WatchedKeyTable, stream.Id, watch.Key);
        WatchedKey? before = _rows.View.Get(key) is { } stored ? WatchedKey.Parser.ParseFrom(stored) : null;
        if (before?.SentMs > watch.SentMs || (removes && before is null))
            return;
        stream.Watched += removes ? -1 : before is null ? 1 : 0;
        if (removes)
            _rows.Delete(key);
        else
            _rows.Put(key, new WatchedKey(watch) { IsOvertaken = watch.IsOvertaken || before?.IsOvertaken == true });
    }

    private void Acknowledge(ReplicationStreamRow stream, BacklogEntry entry, AcknowledgedEntry report, bool hasChangedSinceRead)
    {
        stream.Sent++;
        stream.SentBytes += (long)entry.Size;
        stream.Kept += report.Kept ? 1 : 0;
        if (hasChangedSinceRead)
        {
            // The entry stays for the later changes. All before the read has arrived, unless it was requeued since.
            var remainder = new BacklogEntry(entry) { SlotWasEmpty = false, Tries = 0, NextMs = 0, Error = null };
            if (entry.Again <= report.Last)
                (remainder.SinceMs, remainder.Again) = (Math.Max(entry.SinceMs, report.ReadMs), 0);
            backlog.Store(stream, entry, remainder);
            return;
        }

        backlog.Remove(stream, entry);
        if (!entry.Live)
            S3ReplicaRecords.Remove(_rows, stream, entry.Key, entry.Slot);
    }

    private void ScheduleRetry(ReplicationStreamRow stream, BucketRow? bucket, BacklogEntry entry, ReplicationError error)
    {
        long waitMs = ExponentialBackoff.Delay(entry.Tries, RetryMin, RetryMax).Ticks / TimeSpan.TicksPerMillisecond;
        var failed = new BacklogEntry(entry) { Tries = entry.Tries + 1, NextMs = context.TimeMs + waitMs, Error = error };
        backlog.Store(stream, entry, failed);

        // Only the first failure of an entry is an event.
        if (entry.HasFailed || stream.Site || bucket is null)
            return;
        if ((_rows.InSlot(bucket.Id, entry.Key, entry.Slot) ?? entry.Removed) is { } row)
        {
            context.Core.EmitEvent(
                bucket, row, ReplicationApplier.NewEventOrigin(), EventNames.ReplicationFailed,
                stored => (stored.Destination, stored.Fault) = ($"{stream.Remote}/{stream.Target}", (uint)error.Fault));
        }
    }
}
