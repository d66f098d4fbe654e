using System.Text.Json.Serialization;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Http.Admin.Migration;

/// <summary>Moves buckets in from another store.</summary>
public static class MigrationActions
{
    public static readonly AdminContract<MigrationStart, MigrationStarted> Start = new(
        "move/start", AdminEffect.Converges, MigrationJson.Default.MigrationStart, MigrationJson.Default.MigrationStarted,
        "Make the buckets of another store here, and begin to move their versions in. A repeat adds what is new.");

    public static readonly AdminContract<MigrationChoice, MigrationStatus> Status = new(
        "move/status", AdminEffect.Reads, MigrationJson.Default.MigrationChoice, MigrationJson.Default.MigrationStatus,
        "Show how far the moves are.");

    public static readonly AdminContract<MigrationLimit, MigrationStatus> Limit = new(
        "move/limit", AdminEffect.Converges, MigrationJson.Default.MigrationLimit, MigrationJson.Default.MigrationStatus,
        "Change how many bytes a second the move reads from another store.");

    public static readonly AdminContract<MigrationKeys, KeysFound> Keys = new(
        "move/keys", AdminEffect.Reads, MigrationJson.Default.MigrationKeys, MigrationJson.Default.KeysFound,
        "Ask for keys that the old store hides from its listings. Like any read, this brings them into the move.");

    public static readonly AdminContract<MigrationCutover, MigrationStatus> Cut = new(
        "move/cut", AdminEffect.Converges, MigrationJson.Default.MigrationCutover, MigrationJson.Default.MigrationStatus,
        "Let clients write here. Stop all writes to the old store first.");

    public static readonly AdminContract<MigrationFinish, MigrationStatus> Finish = new(
        "move/finish", AdminEffect.Converges, MigrationJson.Default.MigrationFinish, MigrationJson.Default.MigrationStatus,
        "End the move as soon as all bytes are here, and a second listing of the source shows no difference.");

    public static readonly AdminContract<MigrationCancel, MigrationStatus> Cancel = new(
        "move/cancel", AdminEffect.Converges, MigrationJson.Default.MigrationCancel, MigrationJson.Default.MigrationStatus,
        "End the move at once. The versions whose bytes have not come are removed here.");

    public static readonly AdminContract<SlashChange, SlashSetting> Slashes = new(
        "move/slashes", AdminEffect.Converges, MigrationJson.Default.SlashChange, MigrationJson.Default.SlashSetting,
        "Show or set whether a bucket drops the leading slashes of keys, as MinIO does.");

    public static readonly AdminContract<ReportRequest, MigrationReport> Report = new(
        "move/report", AdminEffect.Reads, MigrationJson.Default.ReportRequest, MigrationJson.Default.MigrationReport,
        "Show what has moved, and everything that did not carry over.");
}

/// <summary>The JSON form of what the actions for remotes and moves take and give, made without reflection.</summary>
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
