using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>The rewind state of this site, with a page of buckets.</summary>
/// <param name="Now">The server's clock.</param>
/// <param name="Versions">In the history of all buckets.</param>
/// <param name="Bytes">The size of the data that only those versions keep.</param>
/// <param name="Restores">The running and recent restores of the selected buckets, oldest first. On the first page only.</param>
/// <param name="Notes">What the administrator should know.</param>
/// <param name="Next">Null on the last page.</param>
/// <param name="LimitBytes">The size limit of the unlocked history; null if there is none.</param>
/// <param name="Limited">True for a caller with only <c>rewind:Restore</c>. All version counts and sizes are then 0.</param>
public sealed record RewindStatus(
    DateTimeOffset Now, RewindWindow Default, long Versions, long Bytes, IReadOnlyList<RewindBucketStatus> Buckets,
    IReadOnlyList<RewindRestore> Restores, IReadOnlyList<string> Notes, string? Next, long? LimitBytes = null,
    bool Limited = false);

/// <summary>A rewind setting.</summary>
/// <param name="KeepSeconds">0 means off.</param>
public sealed record RewindWindow(long KeepSeconds, bool Locked)
{
    /// <summary>Exact, like <c>36 hours</c> or <c>7 days (locked)</c>.</summary>
    public override string ToString() => KeepSeconds switch
    {
        0 => "off",
        > TimeSpan.SecondsPerDay when KeepSeconds % TimeSpan.SecondsPerDay == 0 => In(TimeSpan.SecondsPerDay, "day"),
        _ when KeepSeconds % TimeSpan.SecondsPerHour == 0 => In(TimeSpan.SecondsPerHour, "hour"),
        _ when KeepSeconds % TimeSpan.SecondsPerMinute == 0 => In(TimeSpan.SecondsPerMinute, "minute"),
        _ => In(1, "second"),
    };

    private string In(long unitSeconds, string unit)
        => Plural.Count(KeepSeconds / unitSeconds, unit) + (Locked ? " (locked)" : "");
}

/// <summary>The rewind state of one bucket.</summary>
/// <param name="Id">Hexadecimal. It tells apart buckets that had the same name.</param>
/// <param name="Deleted">Null if the bucket exists.</param>
/// <param name="Window">The setting in force.</param>
/// <param name="Inherited">True if the bucket follows the default.</param>
/// <param name="Pending">A weaker setting that is delayed by the lock.</param>
/// <param name="PendingAt">The earliest time at which the pending setting takes effect.</param>
/// <param name="Earliest">The earliest time that can be read or restored; null if there is none.</param>
/// <param name="Versions">Deleted and overwritten versions in the history.</param>
/// <param name="Evicted">When history was last freed early, for space.</param>
/// <param name="Migrating">True while a migration suspends the history, as it does below feature level 7.</param>
/// <param name="Alias">For the requested time, or else for the latest one. Null if that is outside the window.</param>
public sealed record RewindBucketStatus(
    string Name, string Id, string Account, DateTimeOffset Created, DateTimeOffset? Deleted, RewindWindow Window, bool Inherited,
    RewindWindow? Pending, DateTimeOffset? PendingAt, DateTimeOffset? Earliest, long Versions, long Bytes,
    DateTimeOffset? Evicted, bool Migrating, string? Alias);

/// <summary>A page of changes, newest first.</summary>
/// <param name="Next">Null on the last page. A page may be short or empty and still have a next one.</param>
/// <param name="Incidents">Only in the output of <c>s3d admin rewind log --json</c>; see <c>rewind/incidents</c>.</param>
public sealed record RewindLog(
    string Bucket, string BucketId, IReadOnlyList<RewindLogEntry> Changes, IReadOnlyList<string> Notes, string? Next,
    IReadOnlyList<RewindIncident>? Incidents = null);

/// <summary>One version that was deleted or changed.</summary>
/// <param name="Change">The change number. The keys of one request share it.</param>
/// <param name="Cause">deleted, overwritten, updated, expired, renamed, delete-marker or new-version.</param>
/// <param name="Principal">Who made the change; empty if that is not known.</param>
/// <param name="Evicted">True if it cannot be restored: its data was freed for space, or no migration had copied it.</param>
public sealed record RewindLogEntry(
    ulong Change, DateTimeOffset Time, string Cause, string Key, string VersionId, long Size, string Principal, string Address,
    bool Evicted = false);

/// <summary>The result of a dry run so far.</summary>
/// <param name="Request">With the bucket ID and the time fixed. Send it to <c>rewind/restore</c> to run this plan.</param>
/// <param name="Target">The bucket that is written to.</param>
/// <param name="UndeletesBucket">True if the bucket itself is deleted and comes back.</param>
/// <param name="Warnings">To show before the restore starts. They are complete in the last response.</param>
/// <param name="Next">Null when the counts are complete.</param>
/// <param name="Keys">The keys of this page that would be left out, and with <c>listKeys</c> those that would change.</param>
/// <param name="Settings">The settings of a deleted bucket.</param>
/// <param name="UndoSeconds">How long the restore can be undone even on full disks. Null for a new bucket.</param>
/// <param name="UndoNote">Says for how long the restore can be undone. Null if a warning says that it may not be.</param>
public sealed record RewindPlan(
    RewindRestoreRequest Request, string Bucket, string Target, bool UndeletesBucket, RewindCounts Counts,
    IReadOnlyList<string> Warnings, string? Next, IReadOnlyList<RewindKey>? Keys = null,
    IReadOnlyList<RewindBucketSetting>? Settings = null, long? UndoSeconds = null, string? UndoNote = null);

/// <summary>What a restore does with one key.</summary>
/// <param name="Outcome">
/// restored, replaced, deleted or versions-restored; if it is left out: changed, refused, evicted, versions-evicted, lost,
/// versions-lost, recreated, renamed, unprotected or denied.
/// </param>
/// <param name="Reason">Why it is left out, in words; otherwise null.</param>
public sealed record RewindKey(string Key, string Outcome, string? Reason);

/// <summary>A setting that a bucket had when it was deleted.</summary>
/// <param name="Value">Its document, or a description.</param>
/// <param name="Kept">True if the planned restore brings it back unchanged.</param>
public sealed record RewindBucketSetting(string Name, string Value, bool Kept);

/// <summary>A restore. It runs in the background until its state is done or failed.</summary>
/// <param name="Id">Also the change number of its start.</param>
/// <param name="State">running, done or failed. A cancelled restore has failed.</param>
/// <param name="Error">Why it failed.</param>
/// <param name="Target">The bucket that is written to.</param>
/// <param name="Undo">The restore that undoes this one and all later changes. Null for a clone or an undeleted bucket.</param>
/// <param name="LeftOut">A page of the keys that it left out. Null while it runs, and in <c>rewind/status</c>.</param>
/// <param name="Next">Send it to <c>rewind/progress</c> for more of those keys. Null on the last page.</param>
/// <param name="StartedBy">The user or administrator, as in the audit trail.</param>
public sealed record RewindRestore(
    ulong Id, string State, string? Error, RewindRestoreRequest Request, string Bucket, string Target, bool UndeletesBucket,
    RewindCounts Counts, DateTimeOffset Started, DateTimeOffset? Ended, RewindRestoreRequest? Undo = null,
    IReadOnlyList<RewindKey>? LeftOut = null, string? Next = null, string? StartedBy = null)
{
    public const string Running = "running", Done = "done", Failed = "failed";
}

/// <summary>What a restore has changed, or would change.</summary>
/// <param name="Keys">Examined.</param>
/// <param name="Restored">Keys whose current object came back.</param>
/// <param name="Overwritten">Those of the restored keys that had another current object.</param>
/// <param name="Versions">Permanently deleted versions and delete markers that came back with their IDs.</param>
/// <param name="Deleted">Keys that did not exist at the given time.</param>
/// <param name="Skipped">Keys that are left out for any reason except those of <c>kept</c>.</param>
/// <param name="SkippedKeys">The first 20 of them.</param>
/// <param name="MadePrivate">Versions that lost a public ACL.</param>
/// <param name="Unverified">Versions that were deleted before the metadata was restored or rolled back.</param>
/// <param name="Kept">Keys that are left out because they were recreated or renamed.</param>
public sealed record RewindCounts(
    long Keys, long Restored, long RestoredBytes, long Overwritten, long Versions, long Deleted, long Skipped,
    IReadOnlyList<string> SkippedKeys, long MadePrivate, long Unverified, long Kept = 0);

/// <summary>What one purge request erased.</summary>
/// <param name="Next">Null when the purge is complete. Otherwise repeat the request with this as <c>after</c>.</param>
/// <param name="HasVersionsLeft">True if the key or prefix still has objects or versions, which a purge does not erase.</param>
/// <param name="SharingKeys">Up to 20 copies, as bucket/key, whose history still has the data of an erased version.</param>
public sealed record RewindPurged(
    long Versions, long Bytes, string? Next, bool HasVersionsLeft = false, IReadOnlyList<string>? SharingKeys = null);
