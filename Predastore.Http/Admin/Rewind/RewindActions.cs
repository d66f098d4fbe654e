using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Manages the history of deleted and overwritten objects, and restores from it.</summary>
public static class RewindActions
{
    public static readonly AdminContract<RewindStatusRequest, RewindStatus> Status = new(
        "rewind/status", AdminEffect.Reads, RewindJson.Default.RewindStatusRequest, RewindJson.Default.RewindStatus,
        "Show the rewind window, the size of the history and the bucket alias of each bucket, including deleted buckets.")
    { IsStrict = true };

    public static readonly AdminContract<RewindChange, RewindStatus> Set = new(
        "rewind/set", AdminEffect.Converges, RewindJson.Default.RewindChange, RewindJson.Default.RewindStatus,
        "Set how long deleted and overwritten objects are kept, for one bucket or as the default.");

    public static readonly AdminContract<RewindLimit, RewindStatus> Limit = new(
        "rewind/limit", AdminEffect.Converges, RewindJson.Default.RewindLimit, RewindJson.Default.RewindStatus,
        "Limit the total size of the unlocked history. What exceeds it is evicted.");

    public static readonly AdminContract<RewindLogRequest, RewindLog> Log = new(
        "rewind/log", AdminEffect.Reads, RewindJson.Default.RewindLogRequest, RewindJson.Default.RewindLog,
        "Show what was deleted or overwritten in a bucket, when and by whom, newest first.")
    { IsStrict = true };

    public static readonly AdminContract<IncidentsRequest, IncidentList> Incidents = new(
        "rewind/incidents", AdminEffect.Reads, RewindJson.Default.IncidentsRequest, RewindJson.Default.IncidentList,
        "Group the log of a bucket into bursts of changes, each with the request that undoes it.")
    { IsStrict = true };

    public static readonly AdminContract<RewindPlanRequest, RewindPlan> Plan = new(
        "rewind/plan", AdminEffect.Reads, RewindJson.Default.RewindPlanRequest, RewindJson.Default.RewindPlan,
        "Count what a restore would change. It returns an error if the restore would fail, such as for a quota.")
    { IsStrict = true };

    public static readonly AdminContract<RewindRestoreRequest, RewindRestore> Restore = new(
        "rewind/restore", AdminEffect.Changes, RewindJson.Default.RewindRestoreRequest, RewindJson.Default.RewindRestore,
        "Restore keys, a prefix, a bucket or a deleted bucket to a point in time, or clone a bucket. No data is copied.");

    public static readonly AdminContract<RewindProgressRequest, RewindRestore> Progress = new(
        "rewind/progress", AdminEffect.Reads, RewindJson.Default.RewindProgressRequest, RewindJson.Default.RewindRestore,
        "Show the progress or the result of a restore, with the keys that it left out.");

    public static readonly AdminContract<RewindRestoreId, RewindRestore> Cancel = new(
        "rewind/cancel", AdminEffect.Converges, RewindJson.Default.RewindRestoreId, RewindJson.Default.RewindRestore,
        "Stop a running restore. What it has restored stays.");

    public static readonly AdminContract<RewindPurgeRequest, RewindPurged> Purge = new(
        "rewind/purge", AdminEffect.Converges, RewindJson.Default.RewindPurgeRequest, RewindJson.Default.RewindPurged,
        "Permanently erase the rewind history of a key, a prefix, a bucket or a deleted bucket.");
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
