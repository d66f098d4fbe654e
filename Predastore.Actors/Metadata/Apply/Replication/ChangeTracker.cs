using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Decides which streams must send a change of a version. A crash between a write and its enqueueing would lose the change for
/// good, so the backlog entry is written in the same batch as the change. If no rule matches the version any more but it may
/// have a replica, the change goes to <see cref="HeldChanges"/> instead.
/// </summary>
internal sealed class ChangeTracker(ApplyContext context, StreamCache streams, Backlog backlog, InboundStreamTracker inbound)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>A null version that replaces another is one change of the slot, not a deletion and a write.</summary>
    public void VersionAdded(BucketRow bucket, VersionRow row, VersionRow? replaced)
    {
        if (Planted.Has(PlantedBug.CompleteNotDue) && context.Command.CompleteUpload is not null)
            return;
        bool slotWasEmpty = replaced is null;
        if (Planted.Has(PlantedBug.ReplacedNullForgotten))
            slotWasEmpty = true;

        // A former primary keeps its own replica of what it brings to lost and found, so a deletion must reach it.
        bool isAtOtherSite = inbound.Header is { Site: true } && context.HasFeature(Feature.SafeRejoin);

        // Only a standby gets every deletion, so another target may still have a version that rewind puts back.
        bool isRestored = context.Command.ChangeRewind is not null;
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            // The new version may be deleted before a rule matches again, and nothing else would then point to the replica.
            if (replaced is not null)
                HoldDeletion(link, replaced);
            if (link.Fits(row))
                backlog.EnqueueVersion(streams.Get(link.Id), row, slotWasEmpty && !(link.Site ? isAtOtherSite : isRestored));
            else if (replaced is not null)
                backlog.Withdraw(streams.Get(link.Id), row);
        }
    }

    /// <summary>The tags, ACL, locks or storage class of a version have changed.</summary>
    public void VersionUpdated(BucketRow bucket, VersionRow before, VersionRow row)
    {
        // A bucket's rule decides the storage class of its replicas, so only the standby follows a transition.
        bool isTransition = context.Command.UpdateVersion is { HasStorageClass: true };
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            bool isReplicated = _rows.Covers(link, before) || _rows.Covers(link, row)
                || _rows.Backlog(link.Id, row.Key, row.Slot) is { Live: true };
            if (isReplicated && (link.Site || !isTransition))
                backlog.EnqueueVersion(streams.Get(link.Id), row, slotWasEmpty: false);
            else if (!before.Tags.Equals(row.Tags))
                HoldRetagging(link, before);
        }
    }

    /// <summary>A version was deleted permanently.</summary>
    public void VersionRemoved(BucketRow bucket, VersionRow row)
    {
        // Making the tombstone may take a timestamp, so all streams share one.
        VersionRow? tombstone = null;
        foreach (BucketLink link in LinksFor(bucket, row))
        {
            ReplicationStreamRow stream = streams.Get(link.Id);
            BacklogEntry? entry = backlog.Find(stream, row);

            // After a rollback, the forgotten part of the history may have sent it.
            bool wasNeverSent = entry?.IsUnknownToTarget(stream) == true && _rows.Site() is not { IsPausingAllStreams: true };

            // A Predastore has refused the forged timestamp, and would refuse the tombstone for ever.
            wasNeverSent |= !row.IsNull && context.IsForged(row) && _rows.Remote(link.Remote) is { Merges: true };
            if (Planted.Has(PlantedBug.TakenVersionForgotten))
                wasNeverSent = entry is { SlotWasEmpty: true };
            if (!wasNeverSent)
                HoldDeletion(link, row);
            if (Planted.Has(PlantedBug.UnsentVersionRemembered))
                wasNeverSent = false;
            if (wasNeverSent || !DeletionRules.IsReplicated(context, link, row))
            {
                backlog.Withdraw(stream, row);
                continue;
            }

            // The replica may have missed changes under earlier rules, and the scan will no longer find the version.
            if (HasRuleHistory(link) && stream.AwaitsScan(row))
                backlog.Requeue(stream, row);
            backlog.EnqueueDeletion(stream, tombstone ??= DeletionRules.TombstoneOf(context, row));
        }
    }

    /// <summary>If this site has refused the ACL that a former primary brought, sends the corrected version back.</summary>
    public void ReturnRefusedAcl(BucketRow bucket, VersionRow row)
    {
        if (context.Intake.HasRefusedAcl(row) && streams.SiteStreamOf(bucket) is { } stream)
            backlog.EnqueueVersion(stream, row, slotWasEmpty: false);
    }

    private IEnumerable<BucketLink> LinksFor(BucketRow bucket, VersionRow row)
    {
        // What a migration imports is left to the scan that follows the migration.
        if (bucket.Move is not null && Stamp.IsImported(row.Position))
            return [];

        // What the other site has sent is not sent back, unless it went into a lost-and-found bucket.
        return inbound.IsFromSameBucketAtOtherSite ? bucket.Links.Where(link => !link.Site) : bucket.Links;
    }

    private bool HasRuleHistory(BucketLink link) => link.History.Count > 0 && context.HasFeature(Feature.RuleHistory);

    private void HoldDeletion(BucketLink link, VersionRow row)
    {
        if (!HasRuleHistory(link))
            return;
        var held = new HeldChanges(_rows, streams.Get(link.Id));
        if (link.HasLeftBehind(row, deletes: true) && DeletionRules.IsPermitted(context, link))
            held.Put(HeldChangeOf(row, DeletionRules.TombstoneOf(context, row), isDeletion: true));
        else if (held.Find(row) is { Gone: false } retagging)
            held.Remove(retagging);
    }

    private void HoldRetagging(BucketLink link, VersionRow before)
    {
        if (!HasRuleHistory(link))
            return;
        var held = new HeldChanges(_rows, streams.Get(link.Id));
        if (link.HasLeftBehind(before, deletes: false))
            held.Put(HeldChangeOf(before, before.Name(), isDeletion: false));
    }

    // It keeps the fields by which a later rule will match the version.
    private HeldChange HeldChangeOf(VersionRow row, VersionRow name, bool isDeletion) => new()
    {
        Version = new VersionRow(name) { Tags = { row.Tags }, Expired = row.Expired },
        Gone = isDeletion,
        SinceMs = context.TimeMs,
    };
}
