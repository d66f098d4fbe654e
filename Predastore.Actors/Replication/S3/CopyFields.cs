using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Brings the tags and locks of copies up to date, and deletes copies. A lock that was set in the store wins.</summary>
internal sealed class CopyFields(S3TargetKey key, Slot slot)
{
    // Some stores keep whole seconds.
    private const long RoundingMs = 999;

    // A store refuses a date that has passed by the time the request comes.
    private const long WayMs = 2000;

    private S3TargetPair Link => key.Link;

    /// <summary>The retention of a version, unless it has ended.</summary>
    public static Retention? RunningOf(VersionRow row, long nowMs)
        => row.Retention is { Mode: not LockMode.LockNone } retention && retention.UntilMs > nowMs + WayMs ? retention : null;

    /// <summary>True if a copy has less of a retention than is wanted.</summary>
    public static bool IsWeaker(Retention? there, Retention? wanted) => wanted is not null
        && (there is null || there.UntilMs + RoundingMs < wanted.UntilMs || there.Mode < wanted.Mode);

    /// <param name="top">The current version of the store, if its head was read.</param>
    /// <returns>False if the store has lost the version.</returns>
    public async Task<bool> TryUpdateAsync(VersionRow? top)
    {
        VersionRow version = slot.Version!;
        bool isThere = false;
        foreach (string id in slot.Ids)
        {
            VersionRow? head = id == top?.ForeignId ? top : await key.HeadAsync(id).ConfigureAwait(false);
            if (head is null || !(version.DeleteMarker ? head.DeleteMarker : version.Position.Equals(key.LabelOf(head)?.Stamp)))
                continue;
            isThere = true;
            if (!version.DeleteMarker)
                await UpdateAsync(key.Name(id), version, head).ConfigureAwait(false);
        }

        if (isThere)
            slot.TakeFields();
        return isThere;
    }

    /// <summary>Deletes a copy for ever, or notes that a lock of the store keeps it.</summary>
    public async Task EraseAsync(string id)
    {
        // The id "null" may name another object by now.
        if (await key.HeadAsync(id).ConfigureAwait(false) is not { } head
            || !(head.DeleteMarker || IsRemoved(key.LabelOf(head))))
            return;

        VersionRow gone = slot.Removed ?? new VersionRow();
        Retention? there = head.Retention is { } retention && retention.UntilMs > Link.NowMs ? retention : null;
        if ((head.LegalHold && gone is not { LegalHoldKnown: true, LegalHold: false })
            || (there is not null && !IsOwn(there, gone)))
        {
            slot.IsKept = slot.Removed is not null;
            return;
        }

        if (head.LegalHold)
            await Link.Other.SetHoldAsync(key.Name(id), isHeld: false, Link.Cancel).ConfigureAwait(false);
        try
        {
            await Link.Other.DeleteAsync(key.Name(id), there?.Mode == LockMode.LockGovernance, Link.Cancel).ConfigureAwait(false);
        }
        catch (S3TargetRefusalException refusal) when (head.Retention is not null)
        {
            throw new S3TargetRefusalException(ReplicationFaultKind.Locked, $"Its retention may not have ended there. {refusal.Message}");
        }
    }

    // True if this link has set the retention. After a kill only the stamp of a shortening shows that the version had one.
    private bool IsOwn(Retention there, VersionRow row) => !IsWeaker(row.Retention, there) || (slot.Copy.Retention is { } sent
        ? !IsWeaker(sent, there)
        : there.Mode == LockMode.LockGovernance && row.Stamps?.Retention is not null && slot.Copy.Stamps is null);

    private bool IsRemoved(CopyLabel? label) => label is not null
        && (slot.Name is null ? label.IsNull && !label.Stamp.Equals(slot.Version?.Position) : label.Stamp.Equals(slot.Name));

    private async Task UpdateAsync(S3TargetObjectName name, VersionRow version, VersionRow head)
    {
        (IS3TargetStore other, CancellationToken cancel) = (Link.Other, Link.Cancel);
        if (Link.State.HasLocks)
        {
            // Whoever may shorten a lock may delete, so that needs the administrator's consent to deletions.
            (Retention? wanted, Retention? there) = (RunningOf(version, Link.NowMs), RunningOf(head, Link.NowMs));
            bool bypasses = Link.View.Remote.Deletes && there?.Mode == LockMode.LockGovernance;
            if (bypasses && IsOwn(there!, version) && IsWeaker(wanted, there))
            {
                await other.SetRetentionAsync(name, wanted, bypasses, cancel).ConfigureAwait(false);
            }
            else if (IsWeaker(there, wanted))
            {
                var longer = new Retention
                {
                    Mode = there?.Mode > wanted!.Mode ? there.Mode : wanted.Mode,
                    UntilMs = Math.Max(wanted.UntilMs, there?.UntilMs ?? 0),
                };
                await other.SetRetentionAsync(name, longer, there is not null && there.Mode != longer.Mode, cancel)
                    .ConfigureAwait(false);
            }

            // The head shows no hold to a key that may not read it, so a release goes whatever it shows.
            bool isReleased = version.LegalHoldKnown
                && (head.LegalHold || !Equals(version.Stamps?.LegalHold, slot.Copy.Stamps?.LegalHold));
            if (version.LegalHold ? !head.LegalHold : isReleased)
                await other.SetHoldAsync(name, version.LegalHold, cancel).ConfigureAwait(false);
        }

        IEnumerable<string> dropped = await new ReplicaTags(Link, name).UpdateAsync(version.Tags).ConfigureAwait(false);

        // Without stamps the replica was found by its label, so nothing has checked or recorded its write.
        if (slot.Copy.Stamps is null)
        {
            if (key.LabelOf(head)?.KeyHash is not null && ReplicaEncryption.IsMissing(Link, version, head))
                throw ReplicaEncryption.StoredPlain();
            dropped = dropped.Concat(DroppedAttributes.MissingIn(head, version, Link.View.RuleOf(version)));
        }

        slot.NoteDropped(Link, dropped.Concat(slot.Copy.Dropped.Where(one => !DroppedAttributes.IsTag(one))));
    }
}
