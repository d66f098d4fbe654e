using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Follows one restore through the log, and compares its writes, its result and its counts with the model.</summary>
internal sealed class RestoreChecker(RewindWorld world, RestoreRow job)
{
    // Keys of which a client has changed any version since the start, and those whose current version it has changed.
    private readonly HashSet<KeyTimeline> _touched = [], _replaced = [];

    // Keys whose history took more than one step.
    private readonly HashSet<string> _split = [];

    public bool HasEnded { get; private set; }

    /// <summary>
    /// True if an undelete may meet two deletions of one version in different steps. The earlier state then comes back, and a dry
    /// run counts both.
    /// </summary>
    public bool MayCountTwice => _split.Any(key => DeletedTwice(world.Model.Key(job.BucketId, key)).Any());

    private bool IsClone => job.TargetId != job.BucketId;

    private bool IsUndelete => job.Request.Mode == RestoreMode.Undelete;

    private ulong Start => job.Id - 1;

    private string Name
        => $"Restore #{job.Id} to #{job.Index} ({world.Rows.Bucket(job.TargetId)?.Versioning}, {Brief.Of(job.Request)})";

    public void Observe(LogEntry entry)
    {
        if (entry.Result.Rewind?.Restores is not [var now] || now.Id != job.Id)
        {
            _touched.UnionWith(entry.Keys);
            _replaced.UnionWith(entry.Keys.Where(key => key.Live.FirstOrDefault() != key.At(world.Index - 1).FirstOrDefault()));
            return;
        }

        entry.Keys.ForEach(CheckWrite);
        if (now.Cursor.Open is not null)
            _split.Add(now.Cursor.Key);
        HasEnded = now.State != RestoreState.Running;
        if (now.State == RestoreState.Done)
            CheckResult(now.Counts);
        else if (HasEnded)
            Check(entry.Command.ChangeRewind.Stop is not null || MayFail(now.Error), $"{Name} has failed: {now.Error}");
        else
            world.Reached.Add(now.Cursor.Open is null ? "restore of many keys" : "restore of a long history");
    }

    private bool MayFail(string error) => world.Rows.Bucket(job.TargetId) is not { Dropped: false } target
        || (target.Quota is not null && error.Contains("quota", StringComparison.Ordinal))
        || world.Rows.Rewind(job.BucketId) is not { } state || state.Horizon > job.Id;

    private bool Covers(KeyTimeline key) => job.Request.Keys.Count > 0
        ? job.Request.Keys.Contains(key.Key)
        : key.Key.StartsWith(job.Request.Prefix, StringComparison.Ordinal);

    private IEnumerable<(ulong, uint)> DeletedTwice(KeyTimeline key) => !IsUndelete || !_split.Contains(key.Key)
        ? []
        : key.Between(job.Index, Start).Where(version => version.End is not (null or PastCause.Updated))
            .CountBy(version => version.Order).Where(count => count.Value > 1).Select(count => count.Key);

    private void CheckWrite(KeyTimeline key)
    {
        VersionState[] before = [.. key.At(world.Index - 1)];
        Check(key.BucketId == job.TargetId && Covers(key), $"{Name} has changed another key, {key}");
        // A clone without rewind cannot know that a client has written and deleted a key.
        Check(!_replaced.Contains(key) || (IsClone && before.Length == 0), $"{Name} has overwritten a client's change of {key}");
        Check(before.All(version => version.End is null || IsReplaceable(version)), $"{Name} has changed a version of {key}");
        Check(!IsNewerThanPlan(key) || KeepsObject(key), $"{Name} has replaced an object that is newer than its plan: {key}");
        bool mustBePrivate = IsClone || job.UndeletesBucket || (key.ObjectAt(Start) is { } old && !ObjectAcl.IsPublic(old.Row));
        Check(
            !mustBePrivate || !key.Live.Except(before).Any(version => ObjectAcl.IsPublic(version.Row)),
            $"{Name} has published {key}");

        bool IsReplaceable(VersionState version)
            => version.Row.IsNull && (version.Row.DeleteMarker || version.Order == key.ObjectAt(Start)?.Order);
    }

    private bool IsNewerThanPlan(KeyTimeline key)
        => job.Request.PlannedIndex is > 0 and var planned && key.ObjectAt(Start) is { } old && !key.At(planned).Contains(old);

    // A permanently deleted version that comes back with its id may lie above the object.
    private bool KeepsObject(KeyTimeline key) => key.Live is [var top, ..]
        && (top.Content == key.ObjectAt(Start)!.Content || key.Between(0, Start).Any(version => version.Order == top.Order));

    private void CheckResult(RestoreCounts counts)
    {
        (long Restored, long Overwritten, long Deleted, long Bytes) seen = default;
        foreach (KeyTimeline source in world.Model.KeysOf(job.BucketId).Where(Covers))
        {
            KeyTimeline key = world.Model.Key(job.TargetId, source.Key);
            if (IsNewerThanPlan(key))
                _touched.Add(key);
            if (_touched.Contains(key) || (IsUndelete && _touched.Contains(source)))
                continue;
            (VersionState? before, VersionState? now) = (key.ObjectAt(Start), key.ObjectAt(world.Index));
            List<VersionState> wanted = Wanted(source);
            // A clone that is continued leaves the keys alone that it has already.
            bool stays = IsClone ? key.At(Start).Any() : now is null && IsUndelete && HasNoDeletion(key, wanted);
            VersionState? expected = stays ? before : Expected(wanted, before, now);
            Check(
                now?.Content == expected?.Content || (now?.Order == expected?.Order && DeletedTwice(source).Contains(now!.Order)),
                $"{Name} has made '{now}' and not '{expected}' of {source}");
            VersionState? missing = wanted.Where(version => version.Row is { IsNull: false, DeleteMarker: false })
                .ExceptBy(key.Live.Select(version => version.Order), version => version.Order).FirstOrDefault();
            Check(IsClone || missing is null, $"{Name} has not brought back {missing} of {key}");
            bool isRestored = now is not null && now != before && ObjectOf(wanted) is not null;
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

    private VersionState? Expected(List<VersionState> wanted, VersionState? before, VersionState? now)
    {
        VersionState? top = ObjectOf(wanted);
        if (before is null)
            return top;
        return job.Request.Mode switch
        {
            RestoreMode.Exact => top,
            RestoreMode.KeepNew => top ?? before,
            // A deleted version that comes back with its id may lie above the current one.
            _ => before.End is null && top is not null ? wanted.Find(version => version.Order == now?.Order) ?? before : before,
        };
    }
}
