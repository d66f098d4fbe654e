using System.Text.Json.Serialization;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Http.Admin.Migration;

/// <summary>Migrates buckets from another S3 store.</summary>
public static class MigrationActions
{
    public static readonly AdminContract<MigrationStart, MigrationStarted> Start = new(
        "move/start", AdminEffect.Converges, MigrationJson.Default.MigrationStart, MigrationJson.Default.MigrationStarted,
        "Create the buckets of another S3 store on this cluster, and start migrating them. Run it again to add new buckets.");

    public static readonly AdminContract<MigrationChoice, MigrationStatus> Status = new(
        "move/status", AdminEffect.Reads, MigrationJson.Default.MigrationChoice, MigrationJson.Default.MigrationStatus,
        "Show the progress of migrations.")
    { IsStrict = true };

    public static readonly AdminContract<MigrationLimit, MigrationStatus> Limit = new(
        "move/limit", AdminEffect.Converges, MigrationJson.Default.MigrationLimit, MigrationJson.Default.MigrationStatus,
        "Change the bandwidth limit for migrating from a remote.");

    public static readonly AdminContract<MigrationKeys, KeysFound> Keys = new(
        "move/keys", AdminEffect.Reads, MigrationJson.Default.MigrationKeys, MigrationJson.Default.KeysFound,
        "Add keys to a migration that the source hides from its listings, by reading them.")
    { IsStrict = true };

    public static readonly AdminContract<MigrationCutover, MigrationStatus> Cut = new(
        "move/cut", AdminEffect.Converges, MigrationJson.Default.MigrationCutover, MigrationJson.Default.MigrationStatus,
        "Cut over: let clients write to this cluster. Stop all writes to the source first.");

    public static readonly AdminContract<MigrationFinish, MigrationStatus> Finish = new(
        "move/finish", AdminEffect.Converges, MigrationJson.Default.MigrationFinish, MigrationJson.Default.MigrationStatus,
        "End the migration once all data is copied and a second listing of the source shows no difference.");

    public static readonly AdminContract<MigrationCancel, MigrationStatus> Cancel = new(
        "move/cancel", AdminEffect.Converges, MigrationJson.Default.MigrationCancel, MigrationJson.Default.MigrationStatus,
        "End the migration at once. Versions whose data has not been copied are removed from this cluster.");

    public static readonly AdminContract<SlashChange, SlashSetting> Slashes = new(
        "move/slashes", AdminEffect.Converges, MigrationJson.Default.SlashChange, MigrationJson.Default.SlashSetting,
        "Show or set whether a bucket drops the leading slashes of keys, as MinIO does.");

    public static readonly AdminContract<ReportRequest, MigrationReport> Report = new(
        "move/report", AdminEffect.Reads, MigrationJson.Default.ReportRequest, MigrationJson.Default.MigrationReport,
        "Show what was migrated, and everything that could not be.")
    { IsStrict = true };
}

/// <summary>Source-generated JSON serialization for the remote and migration actions.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(NoArguments))]
[JsonSerializable(typeof(RemoteChange))]
[JsonSerializable(typeof(RemoteName))]
[JsonSerializable(typeof(RemoteList))]
[JsonSerializable(typeof(Acceptance))]
[JsonSerializable(typeof(Accepted))]
[JsonSerializable(typeof(MigrationStart))]
[JsonSerializable(typeof(MigrationStarted))]
[JsonSerializable(typeof(MigrationChoice))]
[JsonSerializable(typeof(MigrationLimit))]
[JsonSerializable(typeof(MigrationKeys))]
[JsonSerializable(typeof(KeysFound))]
[JsonSerializable(typeof(MigrationCutover))]
[JsonSerializable(typeof(MigrationFinish))]
[JsonSerializable(typeof(MigrationCancel))]
[JsonSerializable(typeof(MigrationStatus))]
[JsonSerializable(typeof(SlashChange))]
[JsonSerializable(typeof(SlashSetting))]
[JsonSerializable(typeof(ReportRequest))]
[JsonSerializable(typeof(MigrationReport))]
public sealed partial class MigrationJson : JsonSerializerContext;
