using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Decides which keys belong to an incident, and to which change each one goes back. Creating a key leaves no history row, so its
/// author is unknown, except after a rename. Invariants: a key is restored only if it still is as the incident left it, and the
/// new key of a renamed object is removed only if the old key gets that object back.
/// </summary>
internal sealed class IncidentKeys(MetadataReader rows, RestorePlan plan, RestoreAdmission admission)
{
    private const int RowsOfRenameMax = 3, RenamesInChainMax = 16, SourceRowsMax = 100, UpdatesMax = 100;

    private readonly IncidentScope _scope = plan.Job.Request.Incident;
    private readonly KeyHistory _history = new(rows, plan.Source);
    private readonly ulong _bucketId = plan.Source.Bucket.Id;

    /// <summary>Reads more of the history of a key, and returns the number of rows.</summary>
    public int Search(string key, IncidentProgress found, int limit)
    {
        byte[] from = found.After.IsEmpty ? KeySchema.PastAfter(_bucketId, key, plan.Source.Index) : [.. found.After.Span, 0];
        List<(byte[] Key, byte[] Value)> page = rows.Page(KeySchema.PastOf(_bucketId, key), from, limit);
        found.IsComplete = !page.TrueForAll(row => Follow(PastRow.Parser.ParseFrom(row.Value), found)) || page.Count < limit;
        if (!found.IsComplete)
        {
            found.After = ByteString.CopyFrom(page[^1].Key);
            return page.Count;
        }

        if (found.FirstChange != 0 && _history.ObjectAt(key, found.FirstChange - 1)?.Version is { } first
            && RenamedFrom(first) is not null)
            found.FirstChange = first.Since;
        if (!found.IsInterrupted && Current(key) is { } last && last.Since > found.LastChange && RenamedFrom(last) is not null)
            (found.FirstChange, found.LastChange) = (found.FirstChange == 0 ? last.Since : found.FirstChange, last.Since);
        return page.Count;
    }

    /// <summary>Why a key of the incident has to stay as it is; null if it can be restored.</summary>
    public KeyResult? Obstacle(string key, IncidentProgress found)
    {
        (VersionRow? current, PastRow? before) = (Current(key), _history.ObjectAt(key, found.FirstChange - 1));
        if (!found.IsMixed && IsSame(current, before is null ? null : admission.Prepare(before, current)))
            return null;
        if (IsChanged(key, found))
            return KeyResult.Changed;
        return IsLastKeyOfObject(key, found, [key]) ? KeyResult.Renamed : null;
    }

    private static bool IsSame(VersionRow? current, VersionRow? other)
        => other is null ? current is null : RestoreAdmission.IsSameObject(current, other);

    // False if no later row matters.
    private bool Follow(PastRow row, IncidentProgress found)
    {
        // A key that was written and deleted again only looks as the incident left it.
        bool isAbsent = found.FirstChange != 0 && Current(row.Version.Key) is null;
        found.IsMixed = isAbsent && !row.ByRestore && EndsNewObject(row, found.LastChange);
        if (found.IsMixed || row.Until > _scope.LastChange)
            return isAbsent && !found.IsMixed;
        // Some clients set the tags or the ACL of each object that they write.
        bool belongs = found.FirstChange != 0 && row.Cause == PastCause.Updated
            ? row.Principal == _scope.Principal && row.Version.Since <= found.LastChange
            : Matches(row) || row.Until == found.LastChange
                || (row.Cause is PastCause.Overwritten or PastCause.NewVersion && OldKey(row.Until, row.Version.Key) is not null);
        found.IsInterrupted |= found.FirstChange != 0 && (!belongs || EndsNewObject(row, found.LastChange));
        found.IsMixed = found.IsInterrupted && Matches(row);
        found.IsUnprotected |= row.Cause == PastCause.Updated && Matches(row) && StaysUnprotected(row.Version);
        if (belongs && !found.IsInterrupted)
            (found.FirstChange, found.LastChange) = (found.FirstChange == 0 ? row.Until : found.FirstChange, row.Until);
        return !found.IsMixed;
    }

    private bool EndsNewObject(PastRow row, ulong lastChange)
        => row.Cause != PastCause.NewVersion && row.Version.Since > lastChange
            && _history.ObjectAt(row.Version.Key, row.Until - 1)?.Version is { } ended && ended.Since > lastChange
            && (row.Until > _scope.LastChange || row.Principal != _scope.Principal || RenamedFrom(ended) is null);

    // A restore writes a new version, so the old one can still be read or deleted by its id.
    private bool StaysUnprotected(VersionRow old)
        => rows.Version(_bucketId, old.Key, old.Position) is { } now
            && (plan.Target.Versioning == Versioning.Enabled || !now.IsNull || !now.Equals(Current(old.Key)))
            && ((ObjectAcl.IsPublic(now) && !ObjectAcl.IsPublic(old)) || (old.LegalHold && !now.LegalHold)
                || old.Retention?.UntilMs > (now.Retention?.UntilMs ?? 0));

    private bool IsChanged(string key, IncidentProgress found)
    {
        VersionRow? left = _history.ObjectAt(key, found.LastChange)?.Version;
        return found.IsMixed || !IsSame(Current(key), left) || HasNewerAccessRules(key, found)
            || (left?.Since > found.FirstChange && RowsOf(left.Since).FirstOrDefault()?.Principal != _scope.Principal);
    }

    // The version that the incident has hidden can still be updated by its id. A copy of its old state would revert that.
    private bool HasNewerAccessRules(string key, IncidentProgress found)
        => _history.ObjectAt(key, found.FirstChange - 1)?.Version is { } old
            && rows.Version(_bucketId, key, old.Position) is { } now && now.Since > found.LastChange
            && !now.Position.Equals(Current(key)?.Position)
            && !(now.Tags.Equals(old.Tags) && (now.Attributes?.Acl ?? "") == (old.Attributes?.Acl ?? "")
                && Equals(now.Attributes?.Grants, old.Attributes?.Grants));

    // True if a rename has brought the object, and its old key does not get it back. Renames can form a cycle.
    private bool IsLastKeyOfObject(string key, IncidentProgress found, HashSet<string> visited)
    {
        VersionRow? left = _history.ObjectAt(key, found.LastChange)?.Version;
        if (left is not null && StateBefore(left, found.FirstChange) is not null)
            return false;

        // Only the first state of a version shows how it came. If that is too far back, the object stays.
        for (int updates = 0; left is not null && StateBefore(left, left.Since) is { } earlier; updates++, left = earlier)
        {
            if (updates == UpdatesMax)
                return true;
        }

        return IsRenamedByOtherIncident(left)
            || ((RenamedFrom(left) ?? RenamedFrom(_history.ObjectAt(key, found.FirstChange)?.Version)) is { } source
                && (visited.Count > RenamesInChainMax || !ComesBack(source, RenamesInChainMax, visited)));
    }

    // Null if the version was not current before that change.
    private VersionRow? StateBefore(VersionRow version, ulong change) => change >= _scope.FirstChange
        && _history.ObjectAt(version.Key, change - 1)?.Version is { } before && before.Position.Equals(version.Position)
            ? before
            : null;

    // A rename onto an object is also logged as an overwrite, whose undo does not write the old key.
    private bool IsRenamedByOtherIncident(VersionRow? version) => version is not null && RowsOf(version.Since)
        .Any(row => row.Cause == PastCause.Renamed && !Matches(row) && Current(row.Version.Key)?.Etag != version.Etag);

    private bool ComesBack(PastRow source, int renamesLeft, HashSet<string> visited)
    {
        if (RenamedFrom(source.Version) is { } earlier)
            return renamesLeft > 0 && ComesBack(earlier, renamesLeft - 1, visited);
        (string key, string etag) = (source.Version.Key, source.Version.Etag);
        var found = new IncidentProgress();
        Search(key, found, SourceRowsMax);
        if (Current(key)?.Etag == etag && !(rows.Cluster()!.FeatureLevel >= Feature.KeptRenames && MayLose(key, etag, found)))
            return true;
        return found is { IsComplete: true, FirstChange: > 0 } && plan.Covers(key) && plan.Target.RefusalOfKey(key) is null
            && !IsChanged(key, found) && _history.ObjectAt(key, found.FirstChange - 1) is { Evicted: false } wanted
            && wanted.Version.Etag == etag && admission.MayCopy(wanted.Version) && !admission.IsLost(wanted.Version)
            && !(visited.Add(key) && IsLastKeyOfObject(key, found, visited));
    }

    // The key has the object now, and this restore may reach that key later.
    private bool MayLose(string key, string etag, IncidentProgress found)
        => plan.Covers(key) && (!found.IsComplete || (found.FirstChange > 0 && !IsChanged(key, found)
            && _history.ObjectAt(key, found.FirstChange - 1)?.Version.Etag != etag));

    // The object under its old key, if a rename of the incident has made this version.
    private PastRow? RenamedFrom(VersionRow? version)
        => version is not null && OldKey(version.Since, version.Key) is { } key
            && _history.ObjectAt(key, version.Since - 1) is { } source && source.Version.Etag == version.Etag ? source : null;

    private string? OldKey(ulong change, string newKey) => RowsOf(change).FirstOrDefault(row
        => row.Cause is PastCause.Renamed or PastCause.DeleteMarker && row.Version.Key != newKey && Matches(row))?.Version.Key;

    private IEnumerable<PastRow> RowsOf(ulong change) => change < _scope.FirstChange || change > _scope.LastChange
        ? []
        : rows.Page(KeySchema.Numbered(KeySchema.PastLogTable, _bucketId, change), [], RowsOfRenameMax)
            .Select(entry => rows.Past(entry.Value)).OfType<PastRow>();

    private bool Matches(PastRow row)
        => row.Principal == _scope.Principal && (_scope.Causes.Count == 0 || _scope.Causes.Contains(row.Cause));

    private VersionRow? Current(string key) => rows.Newest(plan.Target, key) is { DeleteMarker: false } row ? row : null;
}
