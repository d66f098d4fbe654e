using System.Text.Json.Serialization;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Manages the history of deleted and overwritten objects, and restores from it.</summary>
public static class RewindActions
{
    public static readonly AdminContract<RewindStatusRequest, RewindStatus> Status = new(
        "rewind/status", AdminEffect.Reads, RewindJson.Default.RewindStatusRequest, RewindJson.Default.RewindStatus,
        "Show the rewind window, the size of the history and the bucket alias of each bucket, including deleted buckets.")
    {
        Needs = ["admin:ServerInfo"],
        PagedList = "buckets",
        IsStrict = true,
        Flags = [Bucket, BucketId, At("Show the bucket aliases for this time")],
        Examples = ["rewind status --bucket photos --at 10m"],
    };

    public static readonly AdminContract<RewindChange, RewindStatus> Set = new(
        "rewind/set", AdminEffect.Converges, RewindJson.Default.RewindChange, RewindJson.Default.RewindStatus,
        "Set how long deleted and overwritten objects are kept, for one bucket or as the default.")
    {
        Needs = ["admin:ManageRewind"],
        UnderLock = LockRule.InMetadata,
        AuditName = "SetRewind",
        Flags =
        [
            Bucket,
            BucketId,
            new("--default", "Set the default, for all buckets without their own setting."),
            new("--inherit", "Make the bucket follow the default again."),
            new("--override-lock", $"Shorten or unlock a locked window at once. The node must run with {RewindLockGuard.Flag}."),
        ],
        Examples = ["rewind set --default --keep 24h", "rewind set --bucket photos --keep 7d --lock"],
    };

    public static readonly AdminContract<RewindLimit, RewindStatus> Limit = new(
        "rewind/limit", AdminEffect.Converges, RewindJson.Default.RewindLimit, RewindJson.Default.RewindStatus,
        "Limit the total size of the unlocked history. What exceeds it is evicted.")
    {
        Needs = ["admin:ManageRewind"],
        UnderLock = LockRule.Allowed,
        AuditName = "SetRewindLimit",
        Flags = [new("--bytes SIZE", "The maximum size before erasure coding, such as 500GB or 1.5TiB.")],
        Examples = ["rewind limit --bytes 500GB"],
    };

    public static readonly AdminContract<RewindLogRequest, RewindLog> Log = new(
        "rewind/log", AdminEffect.Reads, RewindJson.Default.RewindLogRequest, RewindJson.Default.RewindLog,
        "Show what was deleted or overwritten in a bucket, when and by whom, newest first.")
    {
        Needs = ["admin:GetRewindLog"],
        IsStrict = true,
        Flags =
        [
            Bucket,
            BucketId,
            Prefix with { Description = "Only what changed a key with this prefix." },
            new("--deleted", "List the keys that are still deleted instead of incidents."),
            new("--limit N", "How many incidents or changes to show.") { Default = 100 },
        ],
        Examples = ["rewind log --bucket photos", "rewind log --bucket photos --prefix 2027/ --deleted"],
    };

    public static readonly AdminContract<IncidentsRequest, IncidentList> Incidents = new(
        "rewind/incidents", AdminEffect.Reads, RewindJson.Default.IncidentsRequest, RewindJson.Default.IncidentList,
        "Group the log of a bucket into bursts of changes, each with the request that undoes it.")
    { Needs = ["admin:GetRewindLog"], IsStrict = true };

    public static readonly AdminContract<RewindPlanRequest, RewindPlan> Plan = new(
        "rewind/plan", AdminEffect.Reads, RewindJson.Default.RewindPlanRequest, RewindJson.Default.RewindPlan,
        "Count what a restore would change. It returns an error if the restore would fail, such as for a quota.")
    { Needs = ["admin:RewindRestore"], IsStrict = true };

    public static readonly AdminContract<RewindRestoreRequest, RewindRestore> Restore = new(
        "rewind/restore", AdminEffect.Changes, RewindJson.Default.RewindRestoreRequest, RewindJson.Default.RewindRestore,
        "Restore keys, a prefix, a bucket or a deleted bucket to a point in time, or clone a bucket. No data is copied.")
    {
        Needs = ["admin:RewindRestore"],
        UnderLock = LockRule.Allowed,
        AuditName = "RestoreRewind",
        Flags =
        [
            Bucket,
            BucketId,
            At("Restore the state at this time"),
            new("--before-change NUMBER", "Restore the state just before this change, which 's3d admin rewind log' shows."),
            new("--deleted", "Bring back what was deleted in the whole window, or since --at. It undoes no overwrite."),
            new("--key KEY", "Only this key. Repeat it for up to 100 keys.", "keys"),
            Prefix,
            new("--exact", "Also delete the keys that were created since that time."),
            new("--to BUCKET", "Create a clone, or give a deleted bucket this new name.") { RefusesEmpty = true },
            new("--allow-unverified", "Include versions deleted before a metadata restore or rollback, whose data may be gone."),
            new("--keep-settings",
                "Bring a deleted bucket back with its policy, CORS rules and other settings, which the plan shows."),
        ],
        Examples =
        [
            "rewind undo --bucket photos --incident deleted-4711",
            "rewind restore --bucket photos --deleted",
            "rewind restore --bucket photos --at 10m --dry-run",
            "rewind restore --bucket photos --at 2027-01-31T12:00Z --to photos-before",
        ],
    };

    public static readonly AdminContract<RewindProgressRequest, RewindRestore> Progress = new(
        "rewind/progress", AdminEffect.Reads, RewindJson.Default.RewindProgressRequest, RewindJson.Default.RewindRestore,
        "Show the progress or the result of a restore, with the keys that it left out.")
    { Needs = ["admin:RewindRestore"], Flags = [Id], Examples = ["rewind progress --id 4711"] };

    public static readonly AdminContract<RewindRestoreId, RewindRestore> Cancel = new(
        "rewind/cancel", AdminEffect.Converges, RewindJson.Default.RewindRestoreId, RewindJson.Default.RewindRestore,
        "Stop a running restore. What it has restored stays.")
    {
        Needs = ["admin:RewindRestore"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        AuditName = "CancelRewindRestore",
        Flags = [Id],
        Examples = ["rewind cancel --id 4711"],
    };

    public static readonly AdminContract<RewindPurgeRequest, RewindPurged> Purge = new(
        "rewind/purge", AdminEffect.Converges, RewindJson.Default.RewindPurgeRequest, RewindJson.Default.RewindPurged,
        "Permanently erase the rewind history of a key, a prefix, a bucket or a deleted bucket.")
    {
        Needs = ["admin:ManageRewind"],
        UnderLock = LockRule.InMetadata,
        AuditName = "PurgeRewind",
        Flags = [Bucket, BucketId, new("--key KEY", "Only this key.") { RefusesEmpty = true }, Prefix],
        Examples = ["rewind purge --bucket photos --key passport.jpg"],
    };

    internal static AdminContract[] All => [Status, Set, Limit, Log, Incidents, Plan, Restore, Progress, Cancel, Purge];

    private static AdminFlag Bucket => new("--bucket BUCKET", "The bucket, which may be deleted.") { RefusesEmpty = true };

    private static AdminFlag BucketId
        => new("--bucket-id ID", "The bucket by its ID from 's3d admin rewind status', if several had the same name.")
        { RefusesEmpty = true };

    private static AdminFlag Prefix
        => new("--prefix PREFIX", "Only the keys that begin with this prefix.") { RefusesEmpty = true };

    private static AdminFlag Id => new("--id ID", "The restore, as 's3d admin rewind status' shows it.") { IsRequired = true };

    private static AdminFlag At(string purpose)
        => new("--at TIME", $"{purpose}: an age like 10m by the server's clock, or {TimeText.Syntax}.") { RefusesEmpty = true };
}

/// <summary>Source-generated JSON serialization for the rewind actions.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(RewindStatusRequest))]
[JsonSerializable(typeof(RewindStatus))]
[JsonSerializable(typeof(RewindChange))]
[JsonSerializable(typeof(RewindLimit))]
[JsonSerializable(typeof(RewindLogRequest))]
[JsonSerializable(typeof(RewindLog))]
[JsonSerializable(typeof(IncidentsRequest))]
[JsonSerializable(typeof(IncidentList))]
[JsonSerializable(typeof(RewindPlanRequest))]
[JsonSerializable(typeof(RewindPlan))]
[JsonSerializable(typeof(RewindProgressRequest))]
[JsonSerializable(typeof(RewindRestoreId))]
[JsonSerializable(typeof(RewindPurgeRequest))]
[JsonSerializable(typeof(RewindPurged))]
public sealed partial class RewindJson : JsonSerializerContext;
