using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Requests the status of all buckets that have a rewind window or a history, or of the given ones.</summary>
/// <param name="Bucket">Selects the bucket with this name, followed by the deleted ones that had it, newest first.</param>
/// <param name="BucketId">Selects one bucket, which may be deleted.</param>
/// <param name="At">The time that the bucket aliases show: an age like <c>10m</c>, or a timestamp.</param>
/// <param name="After"><see cref="RewindStatus.Next"/> of the previous page.</param>
public sealed record RewindStatusRequest(string? Bucket = null, string? BucketId = null, string? At = null, string? After = null);

/// <summary>The new rewind setting of one bucket, or the new default.</summary>
/// <param name="Default">Changes the default, and so every bucket without its own setting.</param>
/// <param name="KeepSeconds">The window. 0 turns rewind off, and null leaves the window as it is.</param>
/// <param name="Locked">Null leaves the lock as it is.</param>
/// <param name="Inherit">Makes the bucket follow the default again.</param>
/// <param name="OverrideLock">Weakens a locked setting at once. The node must run with <c>--allow-rewind-override</c>.</param>
public sealed record RewindChange(
    string? Bucket = null, string? BucketId = null, bool Default = false, long? KeepSeconds = null, bool? Locked = null,
    bool Inherit = false, bool OverrideLock = false);

/// <summary>The size limit of the unlocked history of all buckets.</summary>
/// <param name="Bytes">Before erasure coding, with 600 bytes added for each version. 0 removes the limit.</param>
public sealed record RewindLimit(long? Bytes = null);

/// <summary>Requests a page of the changes in a bucket.</summary>
/// <param name="Bucket">The existing bucket with this name, or else the one that was deleted last.</param>
/// <param name="Deleted">Lists only the last change of each key that has no current object.</param>
/// <param name="Limit">From 1 to 1,000.</param>
/// <param name="After"><see cref="RewindLog.Next"/> of the previous page.</param>
public sealed record RewindLogRequest(
    string? Bucket = null, string? BucketId = null, string? Prefix = null, bool Deleted = false, int Limit = 100,
    string? After = null);

/// <summary>What to restore.</summary>
/// <param name="Bucket">The bucket that had this name at the given time.</param>
/// <param name="BucketId">Instead of the name. If both are given, they must match.</param>
/// <param name="At">An age by the server's clock like <c>10m</c>, or a timestamp. <c>0s</c> is the current state.</param>
/// <param name="BeforeChange">Instead of a time: a change number from the log.</param>
/// <param name="Deleted">Only brings back what was deleted, since the given time or in the whole window.</param>
/// <param name="Exact">Also deletes the keys that were created since the given time.</param>
/// <param name="Keys">Instead of the prefix; at most 100.</param>
/// <param name="To">The name of a clone, or the new name of a deleted bucket.</param>
/// <param name="AllowUnverified">Includes versions that were deleted before the metadata was restored or rolled back.</param>
/// <param name="PlannedChange">Set by a dry run. Objects written after this change are skipped, not replaced or deleted.</param>
/// <param name="Incident">Instead of a time: undoes these changes, except for keys that were changed afterwards.</param>
/// <param name="KeepSettings">A deleted bucket comes back with its policy, CORS rules and other settings.</param>
public sealed record RewindRestoreRequest(
    string? Bucket = null, string? BucketId = null, string? At = null, ulong? BeforeChange = null, bool Deleted = false,
    bool Exact = false, string? Prefix = null, IReadOnlyList<string>? Keys = null, string? To = null,
    bool AllowUnverified = false, ulong? PlannedChange = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] RewindIncidentScope? Incident = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool KeepSettings = false);

/// <summary>The changes of one principal in a range of change numbers, including both ends.</summary>
/// <param name="Principal">As in the log, where it may be empty.</param>
/// <param name="Kind">Only one kind of change: deleted, overwritten, updated or renamed.</param>
public sealed record RewindIncidentScope(ulong FirstChange, ulong LastChange, string Principal, string? Kind = null);

/// <summary>Requests a dry run. To continue one, send the <c>request</c> and <c>next</c> of the previous response.</summary>
/// <param name="ListKeys">Also lists the keys that would change.</param>
public sealed record RewindPlanRequest(
    RewindRestoreRequest? Request = null, string? After = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool ListKeys = false);

/// <summary>Requests the state of a restore.</summary>
/// <param name="After"><see cref="RewindRestore.Next"/> of the previous response.</param>
public sealed record RewindProgressRequest(ulong Id, string? After = null);

/// <summary>Names a restore.</summary>
public sealed record RewindRestoreId(ulong Id);

/// <summary>The history to erase. Without a key or prefix it is the whole history.</summary>
/// <param name="Bucket">Refused without the ID if several buckets had this name.</param>
/// <param name="After"><see cref="RewindPurged.Next"/> of the previous response.</param>
public sealed record RewindPurgeRequest(
    string? Bucket = null, string? BucketId = null, string? Key = null, string? Prefix = null, string? After = null);
