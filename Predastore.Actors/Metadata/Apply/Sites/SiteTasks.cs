using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.SiteTaskKind;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// The work of a site's steps that grows with the store: each task visits the rows of one table. One command does only a limited
/// part, because all writes wait for it, and its rows must fit into the memory of every replica. The rest is stored in the site's
/// row, and any node resumes it. Invariant: tasks run in the order in which they were added, and no other step runs between them.
/// </summary>
internal sealed class SiteTasks(ApplyContext context, ReplicationApplier replication, SuspendedRules rules, SiteRow site)
{
    // For one command. Bytes count when they are read, and when they are written.
    private const int RowsMax = 1000, BytesMax = 4 << 20;

    private readonly MetadataWriter _rows = context.Rows;
    private readonly long _writtenBefore = context.Rows.WrittenBytes;
    private long _visitedRows, _readBytes;

    private bool IsExhausted => context.HasFeature(Feature.SiteTasks)
        && (_visitedRows >= RowsMax || _readBytes + _rows.WrittenBytes - _writtenBefore >= BytesMax);

    /// <summary>Begins tasks, and runs them as far as this command may.</summary>
    public void Add(params ReadOnlySpan<SiteTaskKind> kinds)
    {
        foreach (SiteTaskKind kind in kinds)
            site.Tasks.Add(new SiteTask { Kind = kind });
        Resume();
    }

    /// <summary>Deletes the entries of the change log above the confirmed number, up to and including another.</summary>
    public void TruncateChanges(ulong until)
    {
        site.Tasks.Add(new SiteTask
        {
            Kind = SiteTaskTruncateChanges,
            From = ByteString.CopyFrom(KeySchema.SettingChange(site.Confirmed + 1)),
            Until = ByteString.CopyFrom(KeySchema.SettingChange(until)),
        });
        Resume();
    }

    public void Resume()
    {
        while (site.Tasks is [var task, ..] && TryFinish(task))
            site.Tasks.RemoveAt(0);
    }

    private bool TryFinish(SiteTask task)
    {
        // Which usage rows exist depends on where a replica has ended its batch, so they must not count towards the limit.
        if (task.Kind == SiteTaskNameQuotas)
        {
            new SettingChangeLog(context).Append(site, _rows.QuotaNames());
            return true;
        }

        (byte table, Action<byte[], byte[]> visit) = PlanOf(task.Kind);
        foreach ((byte[] key, byte[] value) in _rows.Walk([table], task.From.ToByteArray()))
        {
            if (!task.Until.IsEmpty && key.AsSpan().SequenceCompareTo(task.Until.Span) > 0)
                break;
            if (IsExhausted)
            {
                task.From = ByteString.CopyFrom(key);
                return false;
            }

            (_visitedRows, _readBytes) = (_visitedRows + 1, _readBytes + value.Length);
            visit(key, value);
        }

        return true;
    }

    private (byte Table, Action<byte[], byte[]> Visit) PlanOf(SiteTaskKind kind) => kind switch
    {
        SiteTaskClearStaged => (KeySchema.StagedTable, Delete),
        SiteTaskClearBases => (KeySchema.SettingBaseTable, Delete),
        SiteTaskClearNotes => (KeySchema.SiteNoteTable, Delete),
        SiteTaskTruncateChanges => (KeySchema.SettingChangeTable, DeleteChange),
        SiteTaskRemoveInbound => (KeySchema.InboundStreamTable, RemoveInbound),
        SiteTaskLead or SiteTaskLeadAndScan => EachBucket(bucket => Lead(bucket, scans: kind == SiteTaskLeadAndScan)),
        SiteTaskFollow => EachBucket(Follow),
        SiteTaskResign => EachBucket(Resign),

        // A rejoin may send the whole backlog. If this site is then promoted again, deletions of those versions must follow.
        SiteTaskPauseStreams => EachStream(stream => (stream.Paused, stream.Taken) = (true, stream.Changes)),
        SiteTaskScanStreams => EachStream(stream => stream.RestartScan()),
        SiteTaskRemoveStreams => EachStream(replication.StreamLifecycle.Remove),
        SiteTaskResumeRules => (KeySchema.SuspendedRulesTable, rules.Resume),
        SiteTaskNameIdentities => (KeySchema.IdentityTable, NameIdentity),
        SiteTaskNameBuckets => EachBucket(bucket => Name(Setting.OfBucket(bucket.Name))),
        _ => throw new InvalidDataException($"the site has the unknown task {kind}"),
    };

    private static (byte, Action<byte[], byte[]>) EachBucket(Action<BucketRow> visit)
    {
        return (KeySchema.BucketTable, Visit);

        void Visit(byte[] key, byte[] value)
        {
            if (BucketRow.Parser.ParseFrom(value) is { Dropped: false } bucket)
                visit(bucket);
        }
    }

    private (byte, Action<byte[], byte[]>) EachStream(Action<ReplicationStreamRow> visit)
    {
        return (KeySchema.StreamTable, Visit);

        void Visit(byte[] key, byte[] value)
        {
            if (ReplicationStreamRow.Parser.ParseFrom(value) is { IsOfSite: true } stored)
                visit(replication.Streams.Get(stored.Id));
        }
    }

    private void Delete(byte[] key, byte[] value) => _rows.Delete(key);

    private void DeleteChange(byte[] key, byte[] name)
    {
        _rows.Delete(key);
        _rows.Delete(KeySchema.SettingNumber(Setting.Parser.ParseFrom(name)));
    }

    // The role or the epoch refuses delayed requests of the other site, so no tombstone is needed.
    private void RemoveInbound(byte[] key, byte[] value)
    {
        InboundStreamRow stream = InboundStreamRow.Parser.ParseFrom(value);
        if (_rows.ReplicationKey(stream.KeyId) is { Site: true })
            replication.Inbound.Remove(stream);
    }

    private void Lead(BucketRow bucket, bool scans)
    {
        bucket.Uid ??= context.NextStamp();
        ReplicationStreamRow stream =
            replication.Streams.SiteStreamOf(bucket) ?? replication.StreamLifecycle.AddOfSite(site, bucket);
        stream.Paused = false;
        if (scans)
            stream.RestartScan();
        context.Core.StoreBucket(bucket);
    }

    private void Follow(BucketRow bucket)
    {
        if (bucket.Links.Count == 0)
            return;
        rules.Set(bucket.Id, Setting.Of(bucket, _rows.SuspendedRules(bucket.Id)).Bucket.Links);
        foreach (BucketLink link in bucket.Links)
            StreamLifecycle.End(replication.Streams.Get(link.Id));
        bucket.Links.Clear();
        context.Core.StoreBucket(bucket);
    }

    private void Resign(BucketRow bucket)
    {
        ReplicationStreamRow stream = replication.StreamLifecycle.AddOfSite(site, bucket);
        (stream.Paused, stream.Scanning) = (true, true);
        context.Core.StoreBucket(bucket);
    }

    private void NameIdentity(byte[] key, byte[] value)
        => Name(new Setting { Identity = IdentityRow.Parser.ParseFrom(value) }.Name());

    private void Name(Setting name) => new SettingChangeLog(context).Append(site, [name]);
}
