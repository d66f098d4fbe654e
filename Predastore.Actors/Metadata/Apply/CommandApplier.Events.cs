using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Which change makes which event. The event is written in the batch of its change, so there is never one without the other.</content>
internal sealed partial class CommandApplier
{
    private void TellCreated(BucketRow bucket, VersionRow row, EventOrigin? origin) => Tell(bucket, row, origin, _made, origin?.Cause switch
    {
        EventCause.Form => EventNames.Post,
        EventCause.Copy => EventNames.Copy,
        _ => _command.CompleteUpload is null ? EventNames.Put : EventNames.Complete,
    });

    private void TellRemoved(BucketRow bucket, VersionRow row, EventOrigin? origin)
        => Tell(bucket, row, origin, null, origin?.Cause == EventCause.Lifecycle ? EventNames.Expired : EventNames.Delete);

    private void TellMarked(BucketRow bucket, VersionRow marker, EventOrigin? origin)
        => Tell(bucket, marker, origin, _made, origin?.Cause == EventCause.Lifecycle ? EventNames.ExpiredMarker : EventNames.Marker);

    private void TellUpdated(BucketRow bucket, VersionRow row, UpdateVersion update)
    {
        if (update.SetTags) Tell(bucket, row, update.Origin, null, update.Origin?.Cause == EventCause.TagsDeleted ? EventNames.TagsDeleted : EventNames.TagsPut);
        if (update.HasAcl || update.Grants is not null) Tell(bucket, row, update.Origin, null, EventNames.AclPut);
        if (update.HasStorageClass) Tell(bucket, row, update.Origin, null, EventNames.Transition);
    }

    // A change that makes no version has no position yet. It takes one, so that all events of a key have different sequencers.
    private void Tell(BucketRow bucket, VersionRow row, EventOrigin? origin, Position? position, string name, Action<EventRow>? add = null)
    {
        // Only some replicas have listeners, so this must take no position and write no row.
        if (_rows.Listeners is { Any: true } listeners)
            listeners.Tell(bucket, row, NewEvent(bucket, name, position ?? new Position { Index = _index, Place = _place }, origin));
        if (bucket.Notifications is null) return;
        foreach (NotificationRule rule in RulesFor(bucket, name, row.Key))
        {
            if (TargetFor(bucket, rule.Target) is not { } target) continue;
            EventRow told = NewEvent(bucket, name, position ??= NextPosition(), origin);
            (told.Rule, told.MinioForm) = (rule.Id, rule.MinioForm);
            EventRows.Describe(told, bucket, row);
            add?.Invoke(told);
            Outboxes.Enqueue(target, told);
        }
    }

    // The rules count as they are now. A bucket that was deleted since the read has none.
    private CommandResult Report(ReportReads report)
    {
        foreach (ObjectRead read in report.Reads)
        {
            if (_rows.Bucket(read.BucketId) is not { Notifications: not null } bucket) continue;
            (string name, Position position) = (read.IsHead ? EventNames.Head : EventNames.Get, NextPosition());
            foreach (NotificationRule rule in RulesFor(bucket, name, read.Key))
            {
                if (TargetFor(bucket, rule.Target) is not { } target) continue;
                EventRow told = NewEvent(bucket, name, position, read.Origin);
                (told.Rule, told.MinioForm, told.Key, told.VersionId) = (rule.Id, true, read.Key, read.VersionId);
                (told.Size, told.Etag) = (read.Size, read.Etag);
                told.Headers.AddRange(read.Headers);
                Outboxes.EnqueueRead(target, told);
            }
        }

        return Ok();
    }

    // A target gets an event once, even if several of its rules ask for it.
    private static IEnumerable<NotificationRule> RulesFor(BucketRow bucket, string name, string key)
        => bucket.Notifications.Rules.Where(rule => EventNames.Fits(rule, name, key)).DistinctBy(rule => rule.Target);

    private CommandResult? CheckTargets(BucketRow bucket, Notifications? wanted) => wanted?.Rules.FirstOrDefault(rule => TargetFor(bucket, rule.Target) is null) is { } wrong
        ? Refuse(ResultCode.ResultInvalidArgument,
            $"Unable to validate the destination {wrong.Arn}: the owner of the bucket has no target {wrong.Target}. An administrator adds one with 's3d admin events set'.")
        : wanted?.Rules.Where(rule => rule.MinioForm).Select(CheckKind).FirstOrDefault(refusal => refusal is not null);

    // In MinIO each kind has its own names. If only the name counted, the events of two targets would go to one.
    private CommandResult? CheckKind(NotificationRule rule)
    {
        string kind = _rows.Target(rule.Target)!.Kind.ToString().ToLowerInvariant();
        return rule.Arn.EndsWith(":" + kind, StringComparison.Ordinal) ? null : Refuse(ResultCode.ResultInvalidArgument,
            $"Unable to validate the destination {rule.Arn}: the target {rule.Target} is of the kind {kind}. "
            + $"End the ARN with :{kind}, or name another target.");
    }

    private void SetNotifications(BucketRow bucket, UpdateBucket update)
    {
        bucket.Notifications = update.Notifications.Rules.Count > 0 ? update.Notifications : null;
        if (update.TestOrigin is null) return;

        // MinIO sends no test event, so its receivers do not know one.
        foreach (string target in update.Notifications.Rules.Where(rule => !rule.MinioForm).Select(rule => rule.Target).Distinct()
            .Order(StringComparer.Ordinal))
            Outboxes.Enqueue(_rows.Target(target)!, NewEvent(bucket, EventNames.Test, NextPosition(), update.TestOrigin));
    }

    private TargetRow? TargetFor(BucketRow bucket, string name)
        => _rows.Target(name) is { } target && (target.Accounts.Count == 0 || target.Accounts.Contains(bucket.Owner)) ? target : null;

    private EventRow NewEvent(BucketRow bucket, string name, Position position, EventOrigin? origin) => new()
    {
        Name = name, TimeMs = TimeMs, Sequencer = VersionId.Format(position), Bucket = bucket.Name, Owner = bucket.Owner, Origin = origin,
    };
}
