using System.Globalization;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;
using static Predastore.Actors.Metadata.Apply.Replication.MergeOutcomes;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Inserts a version that was written elsewhere and keeps its id and its timestamps: a replica, or a version from a backup.
/// Its data travels outside the log and takes time, so all checks run again when it is committed. Invariant: the clock of this
/// cluster is at or above every timestamp that it stores, so a later local write wins.
/// </summary>
internal sealed class VersionMerger(ApplyContext context, InboundStreamTracker inbound, ChangeTracker tracker)
{
    private readonly MetadataWriter _rows = context.Rows;

    private bool HasAllRules => context.HasFeature(Feature.VersionRules);

    /// <summary>Applies a <see cref="PutVersion"/> that brings a replica or a restored version with its data.</summary>
    public CommandResult Put(BucketRow bucket, PutVersion put)
    {
        VersionRow row = put.Version;
        if (Check(bucket, put.Link, row.Key, row) is { } refusal)
            return refusal;
        if (row.DeleteMarker && (put.Data is not null || put.Source is not null || row.Inline is not null))
            return Refuse(ResultCode.ResultInvalidArgument, "a delete marker has no bytes");
        if (!row.DeleteMarker && context.Intake.Route.CountsQuota && context.Core.CheckQuota(bucket, put) is { } overQuota)
            return overQuota;
        if (context.Core.AttachData(bucket, put, row) is { } badData)
            return badData;
        Add(bucket, row);
        return new CommandResult { Version = WithoutData(row) };
    }

    /// <summary>Null if the bucket still wants a version whose data has arrived. A restore has no header.</summary>
    public CommandResult? Check(BucketRow bucket, ReplicationHeader? header, string key, VersionRow row)
    {
        if (header is null)
        {
            return HasAllRules && VersionRules.DefectOfRestored(row, context.TimeMs, _rows.Counters()) is { } defect
                ? Refuse(ResultCode.ResultInvalidArgument, $"it {defect}")
                : CheckBucket(bucket, key, row);
        }

        if (inbound.Admit(bucket, header) is { } refusal)
            return refusal;
        return CheckUploadedReplica(bucket, header, key, row) is { } outcome
            ? new CommandResult { Code = ResultCode.ResultConflict, Links = new ReplicationPage { Outcomes = { outcome } } }
            : null;
    }

    /// <summary>Null if an offered version or tombstone is absent, or is well formed and not from the future.</summary>
    public MergeOutcome? Validate(ReplicationKeyRow replicationKey, string key, VersionRow? row)
    {
        if (row is null)
            return null;
        if (!ValidKey(key) || row.Key != key || !VersionRules.IsWellFormedReplica(row) || !ValidForeignId(row.ForeignId)
            || (HasAllRules && VersionRules.DefectOf(row) is not null))
            return Refused(ReplicationFaultKind.Unsupported, "The row of the version is not valid.");
        long limitMs = Math.Max(context.TimeMs + VersionRules.AheadMaxMs, replicationKey.AcceptsUntilMs);
        if (VersionRules.AheadMs(row, limitMs, _rows.Counters()) is not { } aheadMs)
            return null;
        if (aheadMs == Stamp.MsMax && context.HasFeature(Feature.StampReset))
        {
            return Refused(ReplicationFaultKind.Clock, _rows.Counters().StampsReset
                ? "No clock has issued the timestamp of the version. Delete the version at the source."
                : $"The source's timestamps are far ahead, or were reset. Run {StampClock.ResetCommand} at both ends.");
        }

        return Refused(ReplicationFaultKind.Clock, string.Create(
            CultureInfo.InvariantCulture,
            $"The version was written more than 15 minutes ahead of the target's clock. Set both clocks. It goes when "
            + $"its time comes, or after 's3d admin remote accept --name {replicationKey.Name} --ahead-until "
            + $"{DateTimeOffset.FromUnixTimeMilliseconds(aheadMs).AddHours(1):s}Z' at the target."));
    }

    /// <summary>Null if a replica that the bucket lacks is to be inserted. Otherwise the response to its offer.</summary>
    public MergeOutcome? CheckNewReplica(BucketRow bucket, ReplicationKeyRow replicationKey, VersionRow row)
    {
        if (HasChangedSinceRejoinVerdict(bucket, row))
            return Stale();
        if (row.IsNull && _rows.NullVersion(bucket.Id, row.Key) is { } existing)
        {
            if (Stamp.IsBelow(row.Position, existing.Position))
                return Done();
            if (!replicationKey.MayDelete)
            {
                return Refused(
                    ReplicationFaultKind.Denied, "It would replace a null version, and the target takes no deletions.");
            }
        }

        return CheckBucket(bucket, row.Key, row) switch
        {
            null => null,
            { Code: ResultCode.ResultTaken } => IdConflict(),
            { Code: ResultCode.ResultObjectLocked }
                => Refused(ReplicationFaultKind.Locked, "It would replace a locked null version."),
            var other => Refused(ReplicationFaultKind.BucketState, other.Message),
        };
    }

    /// <summary>Inserts a version that has passed the checks, and whose data is referenced.</summary>
    public void Add(BucketRow bucket, VersionRow row)
    {
        ReplicationHeader? header = inbound.Header;
        (row.BucketId, row.Headers) = (bucket.Id, HeadersRead.HeadersFinal);

        // An offer has advanced the tombstone already.
        if (header is not null && context.Command.MergeOffer is null && _rows.InboundStream(bucket.Id, header) is { } stream)
            new InboundTombstones(_rows, stream).Advance(header.ReadIndex, row);

        // A standby mirrors its primary: it keeps these flags as they are, and emits no events.
        bool isBucketReplica = header is { Site: false };
        if (isBucketReplica)
            (row.Replica, row.Expired) = (true, false);
        context.Intake.Admit(bucket, row);
        if (row.ForeignId.Length > 0 && !bucket.HasAliases)
        {
            bucket.HasAliases = true;
            context.Core.StoreBucket(bucket);
        }

        AdvanceClock(row);
        context.Core.InsertVersion(bucket, row, replaced: row.IsNull ? _rows.NullVersion(bucket.Id, row.Key) : null);
        tracker.ReturnRefusedAcl(bucket, row);
        if (isBucketReplica)
            EmitCreatedIfCurrent(bucket, row);
    }

    /// <summary>Raises the clock of this cluster to the timestamps of a version.</summary>
    public void AdvanceClock(VersionRow row)
    {
        if (Planted.Has(PlantedBug.ClockNotRaised))
            return;
        foreach (Position stamp in VersionMerge.StampsOf(row))
            StampClock.Meet(_rows.Counters(), stamp);
    }

    private MergeOutcome? CheckUploadedReplica(BucketRow bucket, ReplicationHeader header, string key, VersionRow row)
    {
        ReplicationKeyRow replicationKey = _rows.ReplicationKey(header.KeyId)!;
        if (Validate(replicationKey, key, row) is { } invalid)
            return invalid;
        bool isStale = _rows.InboundStream(bucket.Id, header) is not { } stream || stream.Origin != header.Origin
            || new InboundTombstones(_rows, stream).IsStale(header.ReadIndex, row)
            || _rows.Version(bucket.Id, key, row.Position) is not null;
        return isStale ? Stale() : CheckNewReplica(bucket, replicationKey, row);
    }

    private CommandResult? CheckBucket(BucketRow bucket, string key, VersionRow row)
    {
        if (row.Position is null || row.Key != key || row.Remote is not null || !ValidForeignId(row.ForeignId))
            return Refuse(ResultCode.ResultInvalidArgument, "a merged version needs its key, its position and its bytes");
        if (bucket.Move is not null)
            return InvalidState("The bucket is being moved in. Finish the move first.");
        if (!context.HasStamps)
            return NoStamps();
        if (inbound.Header is not { Site: true } && bucket.RefusalOfKey(key) is { } why)
            return InvalidState(why);
        if (!row.IsNull && bucket.Versioning == Versioning.Off)
            return InvalidState("The version has an id, but the bucket has no versioning. Enable it first.");
        if ((row.LegalHold || row.Retention is not null) && !bucket.ObjectLock)
            return NoLock();
        if (_rows.Version(bucket.Id, key, row.Position) is not null
            || _rows.ForeignPosition(bucket, key, row.ForeignId) is not null
            || (HasAllRules && row.ForeignId.Length > 0 && _rows.VersionById(bucket, key, row.ForeignId, out _) is not null))
            return Refuse(ResultCode.ResultTaken, "The bucket has this version already.");
        if (!row.IsNull || _rows.NullVersion(bucket.Id, key) is not { } replaced)
            return null;
        if (Stamp.IsBelow(row.Position, replaced.Position))
            return Refuse(ResultCode.ResultConflict, "A newer null version has taken its place.");
        return ObjectLocking.Holds(replaced, context.ExpiryTimeMs, bypassGovernance: false)
            ? Refuse(ResultCode.ResultObjectLocked)
            : null;
    }

    // A client of the primary may delete a version after a rejoin has judged it. The next pass of the rejoin judges it again.
    private bool HasChangedSinceRejoinVerdict(BucketRow bucket, VersionRow row)
        => inbound.IsFromSameBucketAtOtherSite && _rows.IsInSiteBacklog(bucket, row.Key, row.Slot);

    private void EmitCreatedIfCurrent(BucketRow bucket, VersionRow row)
    {
        bool hasSubscribers = bucket.Notifications is not null || _rows.Listeners is { Any: true };
        if (!hasSubscribers || !row.Position.Equals(_rows.Newest(bucket, row.Key)!.Position))
            return;
        context.Core.EmitEvent(bucket, row, ReplicationApplier.NewEventOrigin(), EventNames.OfNewVersion(row));
    }
}
