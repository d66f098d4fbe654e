using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Apply.Sites;
using Predastore.Actors.Metadata.Storage;
using Kind = Predastore.Actors.Metadata.StoreTaskKind;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// The work that grows with the store: each task visits the rows of one table. One command does only a limited part, because all
/// writes wait for it, and its rows must fit into the memory of every replica. The rest is stored in the site's row, and any node
/// resumes it. Invariant: tasks run in the order in which they were added, except for those that put settings in force. Below
/// their feature level they run to their end.
/// </summary>
internal sealed class StoreTasks(ApplyContext context, ReplicationApplier replication, SuspendedRules rules, SiteRow site)
{
    // For one command. Bytes count when they are read, and when they are written.
    private const int VisitedRowsMax = 1000, WrittenRowsMax = 6000, BytesMax = 4 << 20;

    private readonly MetadataWriter _rows = context.Rows;
    private readonly (long Rows, long Bytes) _writtenBefore = (context.Rows.WrittenRows, context.Rows.WrittenBytes);
    private long _visitedRows, _readBytes;

    private bool IsExhausted => context.HasFeature(Feature.StoreTasks) && (_visitedRows >= VisitedRowsMax
        || _rows.WrittenRows - _writtenBefore.Rows >= WrittenRowsMax
        || _readBytes + _rows.WrittenBytes - _writtenBefore.Bytes >= BytesMax);

    private RoleVisits Roles => new(context, replication, rules, site);

    private SettingsWriter Settings => field ??= new(context, new DroppedBuckets(context, replication, rules), rules);

    private byte[] StagedRound => KeySchema.StagedRound(site.Inbox.Round);

    /// <summary>A task that deletes the rows under a prefix. No row may be written there until it has ended.</summary>
    public static StoreTask Deleting(byte[] prefix) => new() { Kind = Kind.DeleteRows, Prefix = ByteString.CopyFrom(prefix) };

    /// <summary>Begins tasks, and runs them as far as this command may.</summary>
    public void Add(params ReadOnlySpan<Kind> kinds)
    {
        foreach (Kind kind in kinds)
            site.Tasks.Add(new StoreTask { Kind = kind });
        Resume();
    }

    /// <summary>Deletes the entries of the change log above the confirmed number, up to and including another.</summary>
    public void TruncateChanges(ulong until)
    {
        byte[] from = KeySchema.SettingChange(site.Confirmed + 1);
        site.Tasks.Add(Between(Kind.TruncateChanges, from, KeySchema.SettingChange(until)));
        Resume();
    }

    /// <summary>Deletes the staged settings of earlier rounds, which were given up.</summary>
    public void ClearStagedBefore(ulong round)
        => AddUrgent(Between(Kind.ClearStaged, KeySchema.StagedRound(0), KeySchema.StagedRound(round)));

    /// <summary>Begins tasks ahead of those that the site does not wait for, so that no revoked key waits.</summary>
    public void AddUrgent(params ReadOnlySpan<Kind> kinds)
    {
        foreach (Kind kind in kinds)
            AddUrgent(new StoreTask { Kind = kind });
    }

    public void Resume()
    {
        while (site.Tasks is [var task, ..] && TryFinish(task))
            site.Tasks.RemoveAt(0);
    }

    private static StoreTask Between(Kind kind, byte[] from, byte[] until)
        => new() { Kind = kind, From = ByteString.CopyFrom(from), Until = ByteString.CopyFrom(until) };

    private void AddUrgent(StoreTask task)
    {
        site.Tasks.Insert(site.Tasks.TakeWhile(earlier => earlier.Kind < Kind.Index).Count(), task);
        while (site.IsBusy && TryFinish(site.Tasks[0]))
            site.Tasks.RemoveAt(0);
    }

    private bool TryFinish(StoreTask task)
    {
        switch (task.Kind)
        {
            // Which usage rows exist depends on where a replica has ended its batch, so they must not count towards the limit.
            case Kind.NameQuotas:
                new SettingChangeLog(context).Append(site, _rows.QuotaNames());
                return true;
            case Kind.StageGoneQuotas:
                _rows.QuotaNames().ForEach(name => Settings.StageAsGone(StagedRound, name));
                return true;
            case Kind.EndStaged:
                site.UntilMs = site.Inbox.UntilMs > 0 ? site.Inbox.UntilMs : site.UntilMs;
                (site.Settings, site.Inbox) = (site.Inbox.Staged, new SiteInbox { Staged = site.Inbox.Staged.Clone() });
                return true;
            case Kind.Index:
                Counters counters = _rows.Counters();
                bool isDone = counters.UnindexedFrom.IsEmpty || TryVisit(
                    task, new(IndexEntries.Sources(_rows, counters.UnindexedFrom.ToByteArray()), new IndexWriter(_rows).Add));
                counters.UnindexedFrom = isDone ? ByteString.Empty : task.From;
                return isDone;
            case Kind.DeleteRows:
                return TryVisit(task, new(_rows.Walk(task.Prefix.ToByteArray(), task.From.ToByteArray()), Delete));
            default:
                return TryVisit(task, PlanOf(task.Kind, task.Name, task.From.ToByteArray()));
        }
    }

    private bool TryVisit(StoreTask task, Plan plan)
    {
        foreach ((byte[] key, byte[] value) in plan.Rows)
        {
            if (!task.Until.IsEmpty && key.AsSpan().SequenceCompareTo(task.Until.Span) > 0)
                break;
            if (IsExhausted)
            {
                task.From = ByteString.CopyFrom(key);
                return false;
            }

            (_visitedRows, _readBytes) = (_visitedRows + 1, _readBytes + value.Length);
            plan.Visit(key, value);
        }

        return true;
    }

    private Plan PlanOf(Kind kind, string name, byte[] from)
    {
        return kind switch
        {
            Kind.ClearStaged => Each(KeySchema.StagedTable, Delete),
            Kind.StageGoneIdentities => Each(KeySchema.IdentityTable, (_, value)
                => Settings.StageAsGone(StagedRound, new Setting { Identity = IdentityRow.Parser.ParseFrom(value) }.Name())),
            Kind.StageGoneBuckets => EachBucket(bucket => Settings.StageAsGone(StagedRound, Setting.OfBucket(bucket.Name))),
            Kind.RemoveOldIdentities
                => new(_rows.Walk([.. StagedRound, KeySchema.IdentityTable], from), Settings.RemoveOldIdentity),
            Kind.WriteStaged => new(_rows.Walk(StagedRound, from), Settings.WriteStaged),
            Kind.ClearBases => Each(KeySchema.SettingBaseTable, Delete),
            Kind.ClearNotes => Each(KeySchema.SiteNoteTable, Delete),
            Kind.TruncateChanges => Each(KeySchema.SettingChangeTable, Roles.DeleteChange),
            Kind.RemoveInbound => Each(KeySchema.InboundStreamTable, Roles.RemoveInbound),
            Kind.Lead or Kind.LeadAndScan => EachBucket(bucket => Roles.Lead(bucket, scans: kind == Kind.LeadAndScan)),
            Kind.Follow => EachBucket(Roles.Follow),
            Kind.Resign => EachBucket(Roles.Resign),

            // A rejoin may send the whole backlog. If this site is then promoted again, deletions of those versions must follow.
            Kind.PauseStreams => EachOfSite(stream => (stream.Paused, stream.Taken) = (true, stream.Changes)),
            Kind.ScanStreams => EachOfSite(stream => stream.RestartScan()),
            Kind.RemoveStreams => EachOfSite(replication.StreamLifecycle.Remove),
            Kind.ResumeRules => Each(KeySchema.SuspendedRulesTable, rules.Resume),
            Kind.NameIdentities => Each(KeySchema.IdentityTable, Roles.NameIdentity),
            Kind.NameBuckets => EachBucket(bucket => Roles.Name(Setting.OfBucket(bucket.Name))),
            Kind.ScanStreamsOfKey => EachStream(
                stream => stream.State == ReplicationStreamState.Active && _rows.Remote(stream.Remote)?.KeyId == name,
                stream => stream.RestartScan()),
            Kind.PauseAllStreams => EachStream(_ => true, stream => HistoryFork.Pause(_rows, stream)),
            Kind.RecordMigrations => EachStoredBucket(context.Rewind.RecordMigration),
            Kind.VoidAcls => EachOfRules(stream => VoidAcls(stream, isUnsure: false)),
            Kind.VoidAclsAgain => EachOfRules(stream => VoidAcls(stream, isUnsure: name.Length == 0 || stream.Owner == name)),
            Kind.ScanRulesOfRemote => EachOfRules(stream => NewChainRescan.AfterNewKey(_rows, replication.Streams, stream, name)),
            Kind.RemoveInboundOfKey => new(_rows.Index.InboundStreamsOf(name, from), (_, value) => RemoveInbound(value, name)),
            Kind.InheritRewind or Kind.InheritRewindDespiteLock => EachStoredBucket(
                bucket => new RewindSettings(context).Inherit(bucket, overridesLock: kind != Kind.InheritRewind)),
            _ => throw new InvalidDataException($"the store has the unknown task {kind}"),
        };

        Plan Each(byte table, Action<byte[], byte[]> visit) => new(_rows.Walk([table], from), visit);

        Plan EachBucket(Action<BucketRow> visit) => Each(KeySchema.BucketTable, (_, value) =>
        {
            if (BucketRow.Parser.ParseFrom(value) is { Dropped: false } bucket)
                visit(bucket);
        });

        // By ID, because the deletion of a bucket and its restore move its row to another name.
        Plan EachStoredBucket(Action<BucketRow> visit) => Each(KeySchema.BucketIdTable, (key, _) =>
        {
            if (ReadBucket(BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1))) is { } bucket)
                visit(bucket);
        });

        Plan EachStream(Func<ReplicationStreamRow, bool> isMeant, Action<ReplicationStreamRow> change)
            => Each(KeySchema.StreamTable, (_, value) =>
            {
                if (ReplicationStreamRow.Parser.ParseFrom(value) is var stored && isMeant(stored))
                    change(replication.Streams.Get(stored.Id));
            });

        Plan EachOfSite(Action<ReplicationStreamRow> change) => EachStream(stream => stream.IsOfSite, change);

        Plan EachOfRules(Action<ReplicationStreamRow> visit) => new(_rows.Index.StreamsOfRules(from), (_, value) =>
        {
            if (ReplicationStreamRow.Parser.ParseFrom(value) is { Site: false } stored)
                visit(stored);
        });
    }

    private BucketRow? ReadBucket(ulong id)
    {
        BucketRow? bucket = _rows.Bucket(id);
        _readBytes += bucket?.CalculateSize() ?? 0;
        return bucket;
    }

    private void Delete(byte[] key, byte[] value) => _rows.Delete(key);

    private void VoidAcls(ReplicationStreamRow stream, bool isUnsure)
    {
        if (ReadBucket(stream.BucketId) is { } bucket && bucket.LinkOf(stream) is { } link)
            PublicAclRescan.Run(_rows, replication.Streams, bucket, link, isUnsure);
    }

    private void RemoveInbound(byte[] value, string keyId)
    {
        if (InboundStreamRow.Parser.ParseFrom(value) is var stream && stream.KeyId == keyId)
            replication.Inbound.Remove(stream);
    }

    private readonly record struct Plan(IEnumerable<(byte[] Key, byte[] Value)> Rows, Action<byte[], byte[]> Visit);
}
