using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Follows one restore through the log, and compares its writes, its result and its counts with the model.</summary>
internal sealed class RestoreChecker(RewindWorld world, RestoreRow job)
{
    private static readonly KnownLimit UnloggedDeletion = new("undelete-without-record"), BlindClone = new("clone-revives-key"),
        VersionOnTop = new("version-returns-on-top");

    // Keys of which a client has changed any version since the start, and those whose current version it has changed.
    private readonly HashSet<KeyTimeline> _touched = [], _replaced = [];

    // Keys of which a version was lost at some step.
    private readonly HashSet<string> _withLoss = [];

    public bool HasEnded { get; private set; }

    private bool IsClone => job.TargetId != job.BucketId;

    private bool IsUndelete => job.Request.Mode == RestoreMode.Undelete;

    private ulong Start => job.Id - 1;

    private string Name
        => $"Restore #{job.Id} to #{job.Index} ({world.Rows.Bucket(job.TargetId)?.Versioning}, {Brief.Of(job.Request)})";

    public void Observe(LogEntry entry)
    {
        if (entry.Result.Rewind?.Restores is not [var now] || now.Id != job.Id)
        {
            entry.Keys.ForEach(key => NoteChange(key, world.Index));
            return;
        }

        entry.Keys.ForEach(CheckWrite);
        NoteLosses();
        HasEnded = now.State != RestoreState.Running;
        if (now.State == RestoreState.Done)
            CheckResult(now.Counts);
        else if (HasEnded)
            Check(entry.Command.ChangeRewind.Stop is not null || MayFail(now.Error), $"{Name} has failed: {now.Error}");
        else
            world.Reached.Add(now.Cursor.Open is null ? "restore of many keys" : "restore of a long history");
    }

    /// <summary>For a restore that was delayed: the changes that have overtaken it count as concurrent ones.</summary>
    public void NoteChangesAfter(ulong ticket)
    {
        foreach (KeyTimeline key in world.Model.KeysOf(job.TargetId))
        {
            foreach (ulong change in key.Changes.Where(index => index > ticket && index <= Start))
                NoteChange(key, change);
        }
    }

    private void NoteLosses()
    {
        if (!world.Rows.GuardsLostData)
            return;
        _withLoss.UnionWith(world.Model.KeysOf(job.BucketId)
            .Where(key => key.Between(job.Index, world.Index).Any(version => world.Rows.IsLost(version.Row)))
            .Select(key => key.Key));
    }

    private void NoteChange(KeyTimeline key, ulong index)
    {
        _touched.Add(key);
        if (key.At(index).FirstOrDefault() != key.At(index - 1).FirstOrDefault())
            _replaced.Add(key);
    }

    private bool MayFail(string error) => world.Rows.Bucket(job.TargetId) is not { Dropped: false } target
        || (target.Quota is not null && error.Contains("quota", StringComparison.Ordinal))
        || world.Rows.Rewind(job.BucketId) is not { } state || state.Horizon > job.Id;

    private bool Covers(KeyTimeline key) => job.Request.Keys.Count > 0
        ? job.Request.Keys.Contains(key.Key)
        : key.Key.StartsWith(job.Request.Prefix, StringComparison.Ordinal);

    private void CheckWrite(KeyTimeline key)
    {
        VersionState[] before = [.. key.At(world.Index - 1)];
        Check(key.BucketId == job.TargetId && Covers(key), $"{Name} has changed another key, {key}");
        // A clone without rewind cannot know that a client has written and deleted a key.
        Check(
            !_replaced.Contains(key) || BlindClone.Allows(IsClone && before.Length == 0),
            $"{Name} has overwritten a client's change of {key}");
        Check(before.All(version => version.End is null || IsReplaceable(version)), $"{Name} has changed a version of {key}");
        Check(!IsNewerThanPlan(key) || KeepsObject(key), $"{Name} has replaced an object that is newer than its plan: {key}");
        bool mustBePrivate = IsClone || job.UndeletesBucket || (key.ObjectAt(Start) is { } old && !ObjectAcl.IsPublic(old.Row));
        Check(
            !mustBePrivate || !key.Live.Except(before).Any(version => ObjectAcl.IsPublic(version.Row)),
            $"{Name} has published {key}");

        VersionState[] added = [.. key.Live.Except(before)];
        Check(
            !added.Any(version => world.Rows.IsLost(version.Row)
                && version.Row.ContentId != key.ObjectAt(world.Index - 1)?.Row.ContentId),
            $"{Name} has brought back lost data as {key}");
        Check(key.Live.CountBy(version => version.Lineage).All(one => one.Value == 1), $"{Name} has doubled a version of {key}");
        if (added.Any(version => version.Lineage != version.Order))
            world.Reached.Add("null version renamed");

        if (job.Request.Limits is not null)
            CheckLimits(key, before);
        if (before.Any(version => version is { End: not null, Row.IsNull: false }))
            world.Reached.Add("delete marker removed");

        // Under a quota, the delete markers above the restored version are removed.
        bool IsReplaceable(VersionState version)
            => (version.Row.IsNull && (version.Row.DeleteMarker || version.Order == key.ObjectAt(Start)?.Order))
                || (version.Row.DeleteMarker && world.Rows.Bucket(job.TargetId)!.Quota is not null
                    && key.ObjectAt(world.Index)?.Order.CompareTo(version.Order) < 0);
    }

    // The limits of the simulation allow nothing. The current object may be copied to stay on top.
    private void CheckLimits(KeyTimeline key, VersionState[] before)
    {
        Check(before.All(version => version.End is null || version.Row.IsNull), $"{Name} has removed a version of {key}");
        Check(
            key.Live.Except(before).All(version => !version.Row.LegalHold && (version.Content == key.ObjectAt(Start)?.Content
                || (version.Row.Tags.Count == 0 && !ObjectAcl.IsPublic(version.Row)))),
            $"{Name} has exceeded its limits for {key}");
        world.Reached.Add("limited restore");
    }

    private bool IsNewerThanPlan(KeyTimeline key)
        => job.Request.PlannedIndex is > 0 and var planned && key.ObjectAt(Start) is { } old && !key.At(planned).Contains(old);

    // A permanently deleted version that comes back with its id may lie above the object.
    private bool KeepsObject(KeyTimeline key) => key.Live is [var top, ..]
        && (top.Content == key.ObjectAt(Start)!.Content
            || VersionOnTop.Allows(key.Between(0, Start).Any(version => version.Lineage == top.Lineage)));

    private void CheckResult(RestoreCounts counts)
    {
        var leftOut = world.LeftOut(job.Id).ToDictionary(one => one.Key, one => one.Result);
        Check(leftOut.Count == counts.Skipped + counts.Kept, $"{Name} has counted {counts}, and names {leftOut.Count} keys");
        string[] lost = [.. leftOut.Keys.Where(key => leftOut[key] is KeyResult.Lost or KeyResult.VersionsLost)];
        Check(_withLoss.IsSupersetOf(lost), $"{Name} names intact keys as lost: {string.Join(' ', lost.Except(_withLoss))}");
        if (lost.Length > 0)
            world.Reached.Add("lost key named");

        // IncidentClient knows who made each change, and checks the objects.
        if (job.Request.Incident is not null)
            return;
        (long Restored, long Overwritten, long Deleted, long Bytes) seen = default;
        foreach (KeyTimeline source in world.Model.KeysOf(job.BucketId).Where(Covers))
        {
            KeyTimeline key = world.Model.Key(job.TargetId, source.Key);
            if (IsNewerThanPlan(key)
                || ((job.Request.Limits is not null || _withLoss.Contains(key.Key)) && leftOut.ContainsKey(key.Key)))
                _touched.Add(key);
            if (_touched.Contains(key) || (IsUndelete && _touched.Contains(source)))
                continue;
            (VersionState? before, VersionState? now) = (key.ObjectAt(Start), key.ObjectAt(world.Index));
            List<VersionState> wanted = Wanted(source);
            // A clone that is continued leaves the keys alone that it has already.
            bool isEvicted = ObjectOf(wanted) is { IsEvicted: true };
            if (isEvicted && !(IsUndelete && before is not null))
            {
                Check(leftOut.GetValueOrDefault(key.Key) == KeyResult.Evicted, $"{Name} does not name the evicted {source}");
                world.Reached.Add("evicted key named");
            }

            VersionState? expected = isEvicted || (IsClone && key.At(Start).Any()) ? before : Expected(wanted, before);
            Check(
                now?.Content == expected?.Content || (IsUndelete && !IsClone && (before is null
                    ? UnloggedDeletion.Allows(now is null && HasNoDeletion(key, wanted))
                    : VersionOnTop.Allows(before.End is null && ObjectOf(wanted) is not null
                        && wanted.Exists(version => (version.Lineage, version.Content) == (now?.Lineage, now?.Content))))),
                $"{Name} has made '{now}' and not '{expected}' of {source}");
            if (IsUndelete && !IsClone && now == before && now is not null)
                CheckRecreated(key, now, leftOut.ContainsKey(key.Key));
            VersionState? missing = wanted.Where(version => !version.Row.DeleteMarker)
                .Where(version => !version.Row.IsNull || (version != wanted[0] && !IsUndelete))
                .Where(version => !(version.IsEvicted && leftOut.ContainsKey(key.Key)))
                .ExceptBy(key.Live.Select(version => version.Lineage), version => version.Lineage).FirstOrDefault();
            Check(IsClone || missing is null, $"{Name} has not brought back {missing} of {key}");
            bool isRestored = now is not null && now != before && ObjectOf(wanted) is { IsEvicted: false };
            seen.Restored += isRestored ? 1 : 0;
            seen.Overwritten += isRestored && before is not null ? 1 : 0;
            seen.Deleted += now is null && before is not null ? 1 : 0;
            seen.Bytes += key.Live.Sum(version => (long)version.Row.Size) - key.At(Start).Sum(version => (long)version.Row.Size);
        }

        Check(
            _touched.Count > 0 || seen == (counts.Restored, counts.Overwritten, counts.Deleted, counts.AddedBytes),
            $"{Name} has counted {counts}, and the model {seen}");
        if (counts.Skipped > 0)
            world.Reached.Add("restore skips a key");
        if (counts.Restored > 0)
            world.Reached.Add(job.UndeletesBucket ? "bucket undeleted" : $"{(IsClone ? "clone" : "restore")} {job.Request.Mode}");
    }

    private void CheckRecreated(KeyTimeline key, VersionState now, bool isNamed)
    {
        ulong deletion = key.Changes.LastOrDefault(index => index > Math.Max(job.Index, key.PurgedAt) && index <= Start
            && key.ObjectAt(index) is null && key.ObjectAt(index - 1) is not null);
        // A version from before the deletion may be current again.
        if (deletion == 0 || key.ObjectAt(deletion - 1) is not { End: not PastCause.Renamed } deleted
            || deleted.Row.Etag == now.Row.Etag
            || key.Between(job.Index, deletion).Any(version => version.Lineage == now.Lineage))
            return;
        Check(isNamed, $"{Name} does not name the recreated {key}");
        world.Reached.Add("recreated key named");
    }

    // The versions of that time, highest first. An undelete adds all later objects, and takes the last state of each.
    private List<VersionState> Wanted(KeyTimeline source) => !IsUndelete ? [.. source.At(job.Index)] :
    [
        .. source.At(job.Index).Union(source.Between(job.Index, Start).Where(version => !version.Row.DeleteMarker))
            .Reverse().DistinctBy(version => version.Order).OrderByDescending(version => version.Order),
    ];

    // The object has arrived below its delete marker, or the record of its deletion was purged. An undelete need not find it.
    private bool HasNoDeletion(KeyTimeline key, List<VersionState> wanted)
    {
        ulong from = Math.Max(job.Index, key.PurgedAt);
        return wanted.TrueForAll(version => version.End is null)
            && key.Changes.Where(index => index > from).Append(from).All(index => key.ObjectAt(index) is null);
    }

    // An undelete leaves a renamed object alone, unless its key is named.
    private VersionState? ObjectOf(List<VersionState> wanted) => wanted is [{ Row.DeleteMarker: false } top, ..]
        && !(IsUndelete && top.End == PastCause.Renamed && job.Request.Keys.Count == 0) ? top : null;

    private VersionState? Expected(List<VersionState> wanted, VersionState? before)
    {
        VersionState? top = ObjectOf(wanted);
        if (before is null)
            return top;
        return job.Request.Mode switch
        {
            RestoreMode.Exact => top,
            RestoreMode.KeepNew => top ?? before,
            _ => before,
        };
    }
}
