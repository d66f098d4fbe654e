using System.Collections.Immutable;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Sites;
using static Predastore.Simulation.Tests.Raft.InvariantException;
using static Predastore.Simulation.Tests.Replication.AllowedOutcomes;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Judges two sites after each command, and at the end.</summary>
internal sealed class SiteJudge(SimCluster east, SimCluster west)
{
    public static readonly string[] AccessKeys = ["first", "second", "third"];

    private readonly Dictionary<ulong, SimCluster> _primaries = [];

    // The settings that each site has had in its present role, and the latest time that a clock had shown when they were made.
    private readonly Dictionary<SimCluster, List<(string Print, long AckedMs)>> _settings = new() { [east] = [], [west] = [] };
    private readonly HashSet<Slot> _undone = [], _lostNotes = [];
    private readonly HashSet<SlotState> _deletedBeforeRestore = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<string?> _lostByRestore = [];
    private bool _wasPromoted;

    private bool WasRestored => east.Restores + west.Restores > 0;

    public static SiteView ViewOf(SimCluster site)
        => SiteView.Of(site.Answer(new Query { GetSite = new GetSite { Progress = true } }), long.MaxValue);

    public void Restored(SimCluster other)
    {
        // The backup may still owe a version that had arrived, and that the other site has deleted and forgotten since.
        _deletedBeforeRestore.UnionWith(
            other.Ledger.Slots.Keys.Select(slot => other.Ledger.Last(slot)!).Where(state => !state.IsLive));
        _lostByRestore.UnionWith((other == east ? west : east).Ledger.Ever.Select(change => change.After.Core)
            .Except(CoresOf(east)).Except(CoresOf(west)));
        _lostNotes.UnionWith(_undone);
        _settings[east].Clear();
        _settings[west].Clear();
    }

    public void Observe(Applied applied)
    {
        (SimCluster site, SimCluster other) = (applied.Cluster, applied.Cluster == east ? west : east);
        if (site.Rows.Site() is not { } row || other.Rows.Site() is not { } otherRow)
            return;
        ChangeSite? step = applied.Result.Code == ResultCode.ResultOk ? applied.Command.ChangeSite : null;
        _wasPromoted |= step is { Promote: true };
        foreach (SiteNote note in step?.Notes?.Items.Where(one => one.Kind == SiteNoteKind.SiteNoteUndone) ?? [])
            _undone.Add(new Slot(note.Bucket, note.Key, note.Slot is null ? VersionId.Null : VersionId.Format(note.Slot)));
        Check(!row.Leads || (_primaries.TryAdd(row.Era, site) || _primaries[row.Era] == site),
            $"Era {row.Era} has had two primaries");
        Check(!row.TakesWrites || !otherRow.TakesWrites || _wasPromoted || WasRestored,
            "Both sites take writes, and none was promoted");
        if (!row.Leads)
            _settings[site].Clear();
        else if (SettingsOf(site) is var print && (_settings[site].Count == 0 || _settings[site][^1].Print != print))
            _settings[site].Add((print, site.LatestMs));
        foreach (SlotChange change in applied.Changes)
            CheckChange(applied, row, other, change);
        if (step?.TakeOver is not null && otherRow.Role == SiteRole.SiteHandingOver)
            CheckEqual(other, site, "After a switch");
        if (row.Leads != otherRow.Leads && row.Era == otherRow.Era)
            CheckPromise(row.Leads ? site : other, row.Leads ? other : site);
    }

    public void CheckEnd()
    {
        (SimCluster primary, SimCluster standby) = east.Rows.Site()!.Leads ? (east, west) : (west, east);
        CheckEqual(primary, standby, "After the repair");

        // Each write is at the primary, if need be in lost and found, unless a client has deleted or replaced it.
        List<SlotChange> all = [.. east.Ledger.Ever.Concat(west.Ledger.Ever).Where(change => change.After.Cause != Cause.Link)];
        HashSet<string?> known =
        [
            .. CoresOf(primary),
            .. all.Where(change => change.Before?.Core != change.After.Core).Select(change => change.Before?.Core),
        ];
        SlotChange? lost = all.Find(
            change => change.After is { IsLive: true, Row.DeleteMarker: false } && !known.Contains(change.After.Core)
                && !WasOverwrittenAfterRestore(change, known)
                && !LostByRestore.Allows(_lostByRestore.Contains(change.After.Core))
                && !DiffersAfterRestore.Allows(WasRestored && CoresOf(standby).Contains(change.After.Core)));
        Check(lost is null, $"{lost?.Slot} was acknowledged as {lost?.After}, and no site has it");
    }

    // The restored site no longer had the null version that its client has overwritten, so no change names it as replaced.
    private bool WasOverwrittenAfterRestore(SlotChange write, HashSet<string?> known)
        => write.Slot.Id == VersionId.Null && ((SimCluster[])[east, west]).Any(site => site.Restores > 0
            && site.Ledger.Ever.SkipWhile(change => !ReferenceEquals(change, write)).Skip(1).Any(
                later => later.Slot == write.Slot && later.After is { Cause: Cause.Client, IsLive: true }
                    && known.Contains(later.After.Core)));

    // What a site holds in a bucket that it has dropped does not count.
    private static SlotState? Held(SimCluster site, Slot slot)
        => site.Ledger.Last(slot) is { IsLive: true } state && state.Row.BucketId == site.Rows.Bucket(slot.Bucket)?.Id
            ? state : null;

    private static IEnumerable<string?> CoresOf(SimCluster site) => site.Ledger.Slots.Keys.Select(slot => Held(site, slot)?.Core);

    private static bool IsLostAndFound(Slot slot) => slot.Bucket.StartsWith("lost-found-", StringComparison.Ordinal);

    // As in any bucket, a later null version replaces an earlier one.
    private static bool HasInLostAndFound(SimCluster site, Slot slot, SlotState version) => site.Ledger.Slots.Keys.Any(
        place => IsLostAndFound(place) && (place.Key, place.Id) == (slot.Key, slot.Id)
            && Held(site, place) is { } copy && !Stamp.IsBelow(copy.Row.Position, version.Row.Position));

    // Two sites can write the same version only with rewind. Each restore is a write of its own.
    private static bool HasPutBack(SimCluster site, SlotChange change) => site.Ledger.Ever.Exists(
        one => one is { Before.IsLive: false, After.Cause: Cause.Client } && one.After.Core == change.After.Core);

    private static bool IsIn(SlotState state, BucketRow? bucket)
        => state.Row.BucketId == bucket?.Id && Equals(state.BucketUid, bucket.Uid);

    // After a rejoin the standby has tags or locks of its own, until the merged version comes back.
    private static bool HasOwnChanges(SimCluster standby, Slot slot)
        => standby.Ledger.Slots.GetValueOrDefault(slot, []).Any(state => state.Cause != Cause.Link);

    private static string SettingsOf(SimCluster site)
    {
        var identities = new IdentityTables(site.Rows.View);
        return string.Join(' ', site.Answer(new Query { ListBuckets = new ListBuckets() }).Buckets
            .Select(row => $"{row.Name}:{row.Uid.Index:x}:{row.Versioning}:{row.ObjectLock}:{row.Tags.FirstOrDefault()?.Value}")
            .Concat(AccessKeys.Where(id => identities.Find(IdentityType.IdentityKey, id) is not null)));
    }

    private void CheckChange(Applied applied, SiteRow row, SimCluster other, SlotChange change)
    {
        (SimCluster site, (Slot slot, SlotState? before, SlotState after)) = (applied.Cluster, change);
        if (applied.Cause == Cause.Link && before is { IsLive: true, Row.DeleteMarker: false } && !after.IsLive)
        {
            CheckNotLastCopy(site, slot, before);
            Check(
                applied.Command.ChangeSite?.Settle is null || HasInLostAndFound(site, slot, before),
                $"{site.Name} has given up {slot} in a rejoin, so a restore of the primary would lose it");
        }

        Check(applied.Cause == Cause.Link || row.TakesWrites, $"{site.Name} is {row.Role}, and a client has changed {slot}");
        if (applied.Cause != Cause.Link || (before is not null && before.Row.BucketId != after.Row.BucketId))
            return;
        if (row.Leads && after.IsLive)
        {
            Check(row.Rejoin == RejoinPhase.RejoinOpen, $"The primary {site.Name} has taken {slot} outside a rejoin");
            Check(
                before is not { IsLive: false, Cause: not Cause.Link } || before.Index < row.LeadsFrom
                    || !before.Row.Position.Equals(after.Row.Position)
                    || RestoredSiteUndeletes.Allows(_deletedBeforeRestore.Contains(before))
                    || RejoinRepeats.Allows(IsLostAndFound(slot) || (HasPutBack(site, change) && HasPutBack(other, change))),
                $"{slot} was deleted at the primary {site.Name}, and is back");
        }

        // A former primary removes what it has given to lost and found.
        if (before is not { IsLive: true } || before.Core == after.Core || applied.Command.ChangeSite?.Settle is not null)
            return;
        Check(
            before.Row.Retention is not { Mode: LockMode.LockCompliance } strict || strict.UntilMs <= applied.Command.TimeMs,
            $"{site.Name} has removed {slot}, which was {before}");
        Check(
            applied.Command.ChangeSite is not null || slot.Id == VersionId.Null
                || other.Ledger.Ever.Exists(one => one.Slot == slot && !one.After.IsLive),
            $"{site.Name} has removed {slot}, which nobody has deleted");
    }

    // An operator's rollback may destroy a write, and a client may delete or replace it. The system itself must not.
    private void CheckNotLastCopy(SimCluster site, Slot slot, SlotState removed)
    {
        SimCluster[] both = [east, west];
        Check(
            both.SelectMany(one => one.Ledger.Ever).Any(IsDeletion)
                || both.SelectMany(CoresOf).Contains(removed.Core),
            $"{site.Name} has destroyed the last copy of {slot}, which was {removed}");

        // Without versioning, any later write or deletion of the key replaces the version.
        bool IsDeletion(SlotChange change) => change.After.Cause != Cause.Link && change.After.Core != removed.Core
            && (change.Before?.Core == removed.Core
                || (change.Slot == slot && Stamp.IsBelow(removed.Row.Position, change.After.Row.Position)));
    }

    // A restore may leave versions at the standby that the primary has deleted or lost. A comparison reports them.
    // That includes a deletion which a rejoin has undone, if the restore has lost the note of it.
    private bool IsForked(Slot slot)
        => east.Ledger.Forked.Contains(slot) || west.Ledger.Forked.Contains(slot) || _lostNotes.Contains(slot);

    private void CheckEqual(SimCluster from, SimCluster to, string when)
    {
        Check(SettingsOf(from) == SettingsOf(to),
            $"{when} {from.Name} has the settings {SettingsOf(from)}, and {to.Name} {SettingsOf(to)}");
        foreach (Slot slot in from.Ledger.Slots.Keys.Union(to.Ledger.Slots.Keys))
        {
            (SlotState? one, SlotState? copy) = (Held(from, slot), Held(to, slot));
            Check(
                one?.Print == copy?.Print || DiffersAfterRestore.Allows(
                    IsForked(slot) && (one is null || copy is not null || from.Rows.Site()!.Follows)),
                $"{when} {from.Name} has {slot} as {one}, and {to.Name} as {copy}");
        }
    }

    private void CheckPromise(SimCluster primary, SimCluster standby)
    {
        (SiteView view, SiteRow row) = (ViewOf(primary), standby.Rows.Site()!);
        if (view.IsRestored || view.Row.Rejoin != RejoinPhase.RejoinNone || !row.Follows)
            return;
        long promised = view.UntilMs ?? 0;
        if (promised > row.UntilMs)
        {
            if (FindMissing(primary, standby, promised) is not { } unsent)
                return;
            bool isStale = primary.IsSecretlyBehind || standby.IsSecretlyBehind
                || view.Row.PeerOrigin != standby.Rows.Counters().Origin;
            Check(UnnoticedRollback.Allows(isStale), $"{primary.Name} says that all before {promised} has arrived. But {unsent}");
        }

        string? missing = FindMissing(primary, standby, row.UntilMs);
        Check(
            missing is null || UnnoticedRollback.Allows(primary.IsSecretlyBehind),
            $"{standby.Name} says that all before {row.UntilMs} has arrived. But {missing}");
    }

    private string? FindMissing(SimCluster primary, SimCluster standby, long untilMs)
    {
        List<(string Print, long AckedMs)> settings = _settings[primary];
        (int first, string has) = (settings.FindLastIndex(one => one.AckedMs < untilMs), SettingsOf(standby));
        if (first >= 0 && settings.Skip(first).All(one => one.Print != has))
            return $"the settings were {settings[first]}, and the standby has {has}";
        foreach ((Slot slot, ImmutableArray<SlotState> states) in primary.Ledger.Slots)
        {
            int last = states.Length - 1;
            while (last >= 0 && states[last].AckedMs >= untilMs)
                last--;
            SlotState? copy = last < 0 ? null : Held(standby, slot);
            if (last < 0 || states.Skip(last).Any(state => state.Print == copy?.Print))
                continue;
            bool isAllowed = DiffersAfterRestore.Allows(IsForked(slot))
                || RetentionStillRuns.Allows(copy?.AwaitsRetentionOf(states[last..]) == true)
                || MergePending.Allows(
                    last < states.Length - 1 && copy?.Core == states[last].Core && HasOwnChanges(standby, slot));
            if (!isAllowed)
                return $"{slot} was {states[last]}, and the standby has {copy}";
        }

        return null;
    }
}
