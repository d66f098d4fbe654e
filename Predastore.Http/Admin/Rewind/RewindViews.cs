using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Converts the metadata rows of rewind to responses and to the words of messages.</summary>
internal static class RewindViews
{
    public static string Id(ulong bucketId) => bucketId.ToString("x", CultureInfo.InvariantCulture);

    public static string Name(RewindRow row) => $"bucket {row.Name} (ID {Id(row.BucketId)})";

    public static string? Cursor(ByteString next) => next.IsEmpty ? null : next.ToBase64();

    /// <summary>A time as one word of a command.</summary>
    public static string Timestamp(long second)
        => DateTimeOffset.FromUnixTimeSeconds(second).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public static string Sentence(string text)
        => text.Length == 0 ? "" : $"{char.ToUpperInvariant(text[0])}{text[1..].TrimEnd('.')}.";

    /// <summary>For an audit entry, with a leading space.</summary>
    public static string Filter(string prefix, IReadOnlyList<string> keys) => keys switch
    {
        [] => prefix.Length == 0 ? "" : $" prefix {prefix}",
        [var key] => $" key {key}",
        _ => $" key {keys[0]} and {keys.Count - 1} more",
    };

    public static RewindWindow Of(RewindSetting? setting) => new(setting?.KeepSeconds ?? 0, setting?.Locked ?? false);

    public static RewindBucketStatus Of(RewindBucket bucket, long? aliasSecond, DateTimeOffset now)
    {
        RewindRow row = bucket.Row;
        RewindWindow window = Of(row.Setting);
        DateTimeOffset? deleted = TimeOrNull(row.Deleted?.WallMs), earliest = TimeOrNull(bucket.EarliestSecond * 1000);
        long latest = (deleted ?? now).ToUnixTimeSeconds(), second = aliasSecond ?? latest;
        bool isReadable = earliest is not null && bucket.EarliestSecond <= second && second <= latest;
        return new RewindBucketStatus(
            row.Name, Id(row.BucketId), bucket.Owner, Time(bucket.CreatedMs), deleted, window, !row.HasOwnSetting,
            row.Pending is null ? null : Of(row.Pending), TimeOrNull(row.PendingSince?.WallMs)?.AddSeconds(window.KeepSeconds),
            earliest, row.Rows, row.Bytes, TimeOrNull(row.EvictedMs), row.IsMigrating,
            isReadable ? RewindAlias.Format(row.Name, row.BucketId, deleted is not null, second) : null);
    }

    public static RewindLogEntry Of(PastRow row) => new(
        row.Until, Time(row.Time.WallMs), Of(row.Cause), row.Version.Key, VersionId.Format(row.Version), (long)row.Version.Size,
        row.Principal, row.Address, row.Evicted);

    public static RewindRestore Of(RestoreRow row) => new(
        row.Id, Of(row.State), row.Error.Length == 0 ? null : Sentence(row.Error), Of(row.Request, row.BucketId), row.Bucket,
        row.Target, row.UndeletesBucket, Of(row.Counts ?? new RestoreCounts()), Time(row.StartedMs), TimeOrNull(row.EndedMs),
        row.UndeletesBucket || row.TargetId != row.BucketId ? null : UndoOf(row),
        StartedBy: row.Request.Origin?.Principal[(row.Request.Limits is null ? 0 : RewindAccess.RestoreBy.Length)..]);

    public static RewindKey Of(RestoreKey one) => one.Result switch
    {
        KeyResult.Restored => new(one.Key, "restored", null),
        KeyResult.Replaced => new(one.Key, "replaced", null),
        KeyResult.Deleted => new(one.Key, "deleted", null),
        KeyResult.VersionsRestored => new(one.Key, "versions-restored", null),
        KeyResult.Changed => new(one.Key, "changed", "changed meanwhile"),
        KeyResult.Lost => new(one.Key, "lost", "its data is lost; see 's3d admin damage list'"),
        KeyResult.VersionsLost => new(one.Key, "versions-lost", "the data of some deleted versions is lost"),
        KeyResult.Evicted => new(one.Key, "evicted", "evicted for space, or not copied by a migration"),
        KeyResult.VersionsEvicted => new(one.Key, "versions-evicted", "some deleted versions were evicted or not migrated"),
        KeyResult.Recreated => new(one.Key, "recreated", "recreated after the deletion"),
        KeyResult.Renamed => new(one.Key, "renamed", "renamed, so the object stays under its new key"),
        KeyResult.Unprotected => new(one.Key, "unprotected", "a version stays public or unlocked; change it by its version ID"),
        KeyResult.Denied => new(one.Key, "denied", "your permissions do not cover the tags, lock or owner of a version"),
        _ => new(one.Key, "refused", "refused by the bucket"),
    };

    /// <summary>The request that means the same bucket and time whenever it is sent.</summary>
    public static RewindRestoreRequest Of(StartRestore start, ulong bucketId) => new(
        BucketId: Id(bucketId),
        At: start.Point.HasSecond ? Timestamp(start.Point.Second) : null,
        BeforeChange: start.Point.HasBeforeChange && start.Incident is null ? start.Point.BeforeChange : null,
        Deleted: start.Mode == RestoreMode.Undelete,
        Exact: start.Mode == RestoreMode.Exact && start.Incident is null,
        Prefix: start.Prefix.Length == 0 ? null : start.Prefix,
        Keys: start.Keys.Count == 0 ? null : [.. start.Keys.Order(StringComparer.Ordinal)],
        To: start.To.Length == 0 ? null : start.To,
        AllowUnverified: start.AllowUnverified,
        Incident: start.Incident is not { } scope ? null : new RewindIncidentScope(
            scope.FirstChange, scope.LastChange, scope.Principal,
            RewindInput.Kinds.FirstOrDefault(kind => scope.Causes.SequenceEqual(kind.Value)).Key),
        KeepSettings: start.KeepSettings);

    public static RewindCounts Of(RestoreCounts counts) => new(
        counts.Keys, counts.Restored, counts.RestoredBytes, counts.Overwritten, counts.Versions, counts.Deleted, counts.Skipped,
        [.. counts.SkippedKeys], counts.MadePrivate, counts.Unverified, counts.Kept);

    // With the ID, because a deleted bucket may have had the same name.
    private static RewindRestoreRequest UndoOf(RestoreRow row)
    {
        RewindRestoreRequest done = Of(row.Request, row.BucketId);
        return new(row.Target, done.BucketId, BeforeChange: row.Id, Exact: true, Prefix: done.Prefix, Keys: done.Keys);
    }

    private static string Of(RestoreState state) => state switch
    {
        RestoreState.Running => RewindRestore.Running,
        RestoreState.Done => RewindRestore.Done,
        _ => RewindRestore.Failed,
    };

    private static string Of(PastCause cause) => cause switch
    {
        PastCause.Deleted => "deleted",
        PastCause.Overwritten => "overwritten",
        PastCause.Expired => "expired",
        PastCause.Renamed => "renamed",
        PastCause.DeleteMarker => "delete-marker",
        PastCause.NewVersion => "new-version",
        _ => "updated",
    };

    private static DateTimeOffset Time(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    private static DateTimeOffset? TimeOrNull(long? unixMs) => unixMs > 0 ? Time(unixMs.Value) : null;
}
