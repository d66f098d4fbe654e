using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Updates the tags and locks of the replicas of one version, and deletes replicas. A lock that was set at the target is never
/// weakened or bypassed.
/// </summary>
internal sealed class ReplicaFields(S3TargetKey key, VersionSlot slot)
{
    // Some targets store whole seconds.
    private const long RoundingMs = 999;

    // A target refuses a date that has passed by the time the request arrives.
    private const long TransitMs = 2000;

    private S3TargetContext Context => key.Context;

    /// <summary>The retention of a version, unless it has expired.</summary>
    public static Retention? ActiveRetentionOf(VersionRow row, long nowMs)
        => row.Retention is { Mode: not LockMode.LockNone } retention && retention.UntilMs > nowMs + TransitMs ? retention : null;

    /// <summary>True if a replica's retention is shorter, or of a weaker mode, than wanted.</summary>
    public static bool IsWeaker(Retention? atTarget, Retention? wanted) => wanted is not null
        && (atTarget is null || atTarget.UntilMs + RoundingMs < wanted.UntilMs || atTarget.Mode < wanted.Mode);

    /// <param name="current">The target's current version, if it was already read.</param>
    /// <returns>False if the target has lost the version.</returns>
    public async Task<bool> TryUpdateAsync(VersionRow? current)
    {
        VersionRow version = slot.Version!;
        bool exists = false;
        foreach (string id in slot.Ids)
        {
            VersionRow? head = id == current?.ForeignId ? current : await key.HeadAsync(id).ConfigureAwait(false);
            if (head is null || !(version.DeleteMarker ? head.DeleteMarker : version.Position.Equals(key.LabelOf(head)?.Stamp)))
                continue;
            exists = true;
            if (!version.DeleteMarker)
                await UpdateAsync(key.Name(id), version, head).ConfigureAwait(false);
        }

        if (exists)
            slot.RecordFields();
        return exists;
    }

    /// <summary>Deletes a replica permanently, or records that a lock at the target keeps it.</summary>
    public async Task DeletePermanentlyAsync(string id)
    {
        // The id "null" may name another object by now.
        if (await key.HeadAsync(id).ConfigureAwait(false) is not { } head
            || !(head.DeleteMarker || IsRemoved(key.LabelOf(head))))
            return;

        VersionRow tombstone = slot.Removed ?? new VersionRow();
        Retention? atTarget = head.Retention is { } retention && retention.UntilMs > Context.NowMs ? retention : null;
        if ((head.LegalHold && tombstone is not { LegalHoldKnown: true, LegalHold: false })
            || (atTarget is not null && !IsSetBySource(atTarget, tombstone)))
        {
            slot.IsKeptByLock = slot.Removed is not null;
            return;
        }

        if (head.LegalHold)
            await Context.Client.SetHoldAsync(key.Name(id), isHeld: false, Context.Cancel).ConfigureAwait(false);
        try
        {
            await Context.Client.DeleteAsync(key.Name(id), atTarget?.Mode == LockMode.LockGovernance, Context.Cancel)
                .ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal) when (head.Retention is not null)
        {
            throw new S3TargetRefusalException(
                ReplicationFaultKind.Locked, $"Its retention may not have expired at the target. {refusal.Message}");
        }
    }

    // True if this stream has set the retention. After a crash, only the hybrid timestamp left by shortening it shows that the
    // version had one.
    private bool IsSetBySource(Retention atTarget, VersionRow row)
    {
        if (!IsWeaker(row.Retention, atTarget))
            return true;
        if (slot.Replica.Retention is { } sent)
            return !IsWeaker(sent, atTarget);
        return atTarget.Mode == LockMode.LockGovernance && row.Stamps?.Retention is not null && slot.Replica.Stamps is null;
    }

    private bool IsRemoved(ReplicaLabel? label) => label is not null
        && (slot.IsNullSlot ? label.IsNull && !label.Stamp.Equals(slot.Version?.Position) : label.Stamp.Equals(slot.Name));

    private async Task UpdateRetentionAsync(S3TargetObjectName name, VersionRow version, VersionRow head)
    {
        // Shortening a retention enables a deletion, so the remote must allow deletions.
        (Retention? wanted, Retention? atTarget) =
            (ActiveRetentionOf(version, Context.NowMs), ActiveRetentionOf(head, Context.NowMs));
        bool bypassGovernance = Context.View.Remote.Deletes && atTarget?.Mode == LockMode.LockGovernance;
        if (bypassGovernance && IsSetBySource(atTarget!, version) && IsWeaker(wanted, atTarget))
        {
            await Context.Client.SetRetentionAsync(name, wanted, bypassGovernance, Context.Cancel).ConfigureAwait(false);
        }
        else if (IsWeaker(atTarget, wanted))
        {
            var stronger = new Retention
            {
                Mode = atTarget?.Mode > wanted!.Mode ? atTarget.Mode : wanted.Mode,
                UntilMs = Math.Max(wanted.UntilMs, atTarget?.UntilMs ?? 0),
            };
            bool changesMode = atTarget is not null && atTarget.Mode != stronger.Mode;
            await Context.Client.SetRetentionAsync(name, stronger, changesMode, Context.Cancel).ConfigureAwait(false);
        }
    }

    private async Task UpdateLegalHoldAsync(S3TargetObjectName name, VersionRow version, VersionRow head)
    {
        // HEAD hides a legal hold from a key that may not read it, so a release is sent whatever HEAD shows.
        bool isReleased = version.LegalHoldKnown
            && (head.LegalHold || !Equals(version.Stamps?.LegalHold, slot.Replica.Stamps?.LegalHold));
        if (version.LegalHold ? !head.LegalHold : isReleased)
            await Context.Client.SetHoldAsync(name, version.LegalHold, Context.Cancel).ConfigureAwait(false);
    }

    private async Task UpdateAsync(S3TargetObjectName name, VersionRow version, VersionRow head)
    {
        if (Context.TargetBucket.HasLocks)
        {
            await UpdateRetentionAsync(name, version, head).ConfigureAwait(false);
            await UpdateLegalHoldAsync(name, version, head).ConfigureAwait(false);
        }

        IEnumerable<string> dropped = await new ReplicaTags(Context, name).UpdateAsync(version.Tags).ConfigureAwait(false);

        // Without timestamps the replica was found by its label, so its write was never checked or recorded.
        if (slot.Replica.Stamps is null)
        {
            if (key.LabelOf(head)?.KeyHash is not null && ReplicaEncryption.IsMissing(Context, version, head))
                throw ReplicaEncryption.StoredPlain();
            dropped = dropped.Concat(DroppedAttributes.MissingIn(head, version, Context.View.RuleOf(version)));
        }

        slot.RecordDropped(Context, dropped.Concat(slot.Replica.Dropped.Where(one => !DroppedAttributes.IsTag(one))));
    }
}
