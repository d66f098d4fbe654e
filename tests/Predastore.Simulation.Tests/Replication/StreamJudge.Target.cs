using System.Collections.Immutable;
using Predastore.Actors.Metadata;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Replication;

/// <content>What a stream may do to the versions of its target.</content>
internal sealed partial class StreamJudge
{
    /// <summary>False while no replication key of the target allows permanent deletions.</summary>
    public bool TargetTakesDeletes { get; set; } = true;

    private void NoteTarget(Applied applied)
    {
        foreach (SlotChange change in applied.Changes)
        {
            if (applied.Cause == Cause.Lifecycle
                && change is { After: { IsLive: false, Row: { DeleteMarker: true, Replica: true } } })
                CheckMarkerHidesNothing(change);
            if (applied.Cause != Cause.Link)
                continue;
            if (change.After.IsLive)
                CheckBrought(change);
            if (change.Before is { IsLive: true } before)
                CheckLocks(change, before.Row, applied.Command.TimeMs);
        }
    }

    private IEnumerable<SlotChange> Originals(Slot slot) => source.Ledger.Ever.Where(change => change.Slot.Id == slot.Id
        && change.Slot.Key == slot.Key
        && _allTerms.Exists(terms => At(terms, change.Slot) == slot && terms.Link.Bucket == change.Slot.Bucket));

    private void CheckBrought(SlotChange change)
    {
        List<SlotChange> originals = [.. Originals(change.Slot).Where(original => original.After.Core == change.After.Core)];
        Check(originals.Count > 0, $"{change.Slot} has become {change.After}, which {source.Name} never had");
        Check(
            originals.Exists(
                original => _allTerms.Exists(terms => terms.Link.Target == change.Slot.Bucket && terms.Fits(original.After.Row))),
            $"{change.Slot} has arrived, though no rule ever fitted it");
    }

    private void CheckLocks(SlotChange change, VersionRow before, long nowMs)
    {
        bool isGone = !change.After.IsLive || !change.After.Row.Position.Equals(before.Position);
        Retention? kept = isGone ? null : change.After.Row.Retention;
        Check(
            before.Retention is not { Mode: LockMode.LockCompliance } strict || strict.UntilMs <= nowMs
                || (kept is { Mode: LockMode.LockCompliance } && kept.UntilMs >= strict.UntilMs),
            $"{change.Slot} was {change.Before}, and a link has made it {change.After} at {nowMs}");
        if (!isGone)
        {
            Check(
                !(before.Retention?.UntilMs > (kept?.UntilMs ?? 0)) || before.Retention.UntilMs <= nowMs
                    || kept?.Mode > before.Retention.Mode
                    || IsNewer(change.After.Row.Stamps?.Retention, before.Stamps?.Retention),
                $"Nobody has shortened the retention of {change.Slot}, but it was {change.Before} and is {change.After}");
            return;
        }

        Check(TargetTakesDeletes, $"A link has erased {change.Slot}, though its key allows no deletions");
        if (change.After.IsLive && Stamp.IsBelow(before.Position, change.After.Row.Position))
            return;

        List<SlotState> deletions = [.. Originals(change.Slot).Select(original => original.After).Where(state => !state.IsLive
            && !Stamp.IsBelow(state.Row.Position, before.Position) && state.Cause != Cause.Lifecycle)];
        Check(deletions.Count > 0 || before.IsNull, $"A link has removed {change.Slot}, which no client has deleted");

        // One offer can bring the deletion of a null version, and the older one that rewind has put back.
        Check(
            !change.After.IsLive || Originals(change.Slot).SkipWhile(original => !deletions.Contains(original.After))
                .Any(original => original.After.Core == change.After.Core),
            $"An older version has replaced {change.Slot}");

        // The source must have lifted the lock, or bypassed it, after the target's was set.
        Check(
            !before.LegalHold || deletions.Exists(one => IsNewer(one.Row.Stamps?.LegalHold, before.Stamps?.LegalHold)),
            $"A link has removed {change.Slot} under a legal hold");
        Check(
            !(before.Retention?.UntilMs > nowMs) || deletions.Exists(
                one => one.Row.Retention is { Mode: LockMode.LockGovernance }
                    || IsNewer(one.Row.Stamps?.Retention, before.Stamps?.Retention)),
            $"A link has removed {change.Slot} under a retention");
    }

    private static bool IsNewer(Position? stamp, Position? than)
        => stamp is not null && (than is null || Stamp.IsBelow(than, stamp));

    // Without the marker, an older version that is still on its way would be the current one.
    private void CheckMarkerHidesNothing(SlotChange removal)
    {
        VersionRow marker = removal.After.Row;

        // A target that has revoked the key expects nothing any more.
        if (target.Rows.Newest(marker.BucketId, marker.Key) is not null || target.Rows.InboundStreams(marker.BucketId).Count == 0)
            return;
        foreach (StreamRules terms in _terms.Values.Where(
            terms => terms.Link.Target == removal.Slot.Bucket && KnowsTarget(terms.Link)))
        {
            foreach ((_, Slot slot, ImmutableArray<SlotState> states) in SlotsOf(terms))
            {
                // Only a clock that shows the time of the marker can tell what is older.
                bool isOlder = slot.Key == marker.Key && states[^1].IsLive && states[^1].AckedMs <= marker.ModifiedMs
                    && Stamp.IsBelow(states[^1].Row.Position, marker.Position) && terms.SinceMs < marker.ModifiedMs;
                Check(
                    !isOlder || IsThere(terms, slot, states, states.Length - 1, target.Ledger.Last(At(terms, slot))),
                    $"Lifecycle has removed the marker {removal.Slot}, and {slot} is still to come");
            }
        }
    }
}
