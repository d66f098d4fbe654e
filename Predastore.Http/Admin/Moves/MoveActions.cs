using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Moves;

/// <summary>Moves buckets in from another store.</summary>
public static class MoveActions
{
    public static readonly AdminContract<MoveStart, MoveStarted> Start = new(
        "move/start", AdminEffect.Converges, MoveJson.Default.MoveStart, MoveJson.Default.MoveStarted,
        "Make the buckets of another store here, and begin to move their versions in. A repeat adds what is new.");

    public static readonly AdminContract<MoveChoice, MoveStatus> Status = new(
        "move/status", AdminEffect.Reads, MoveJson.Default.MoveChoice, MoveJson.Default.MoveStatus,
        "Show how far the moves are.");

    public static readonly AdminContract<MoveLimit, MoveStatus> Limit = new(
        "move/limit", AdminEffect.Converges, MoveJson.Default.MoveLimit, MoveJson.Default.MoveStatus,
        "Change how many bytes a second the move reads from another store.");

    public static readonly AdminContract<MoveKeys, KeysFound> Keys = new(
        "move/keys", AdminEffect.Reads, MoveJson.Default.MoveKeys, MoveJson.Default.KeysFound,
        "Ask for keys that the old store hides from its listings. Like any read, this brings them into the move.");

    public static readonly AdminContract<MoveCut, MoveStatus> Cut = new(
        "move/cut", AdminEffect.Converges, MoveJson.Default.MoveCut, MoveJson.Default.MoveStatus,
        "Let clients write here. Stop all writes to the old store first.");

    public static readonly AdminContract<MoveFinish, MoveStatus> Finish = new(
        "move/finish", AdminEffect.Converges, MoveJson.Default.MoveFinish, MoveJson.Default.MoveStatus,
        "End the move as soon as all bytes are here, and a second listing of the source shows no difference.");

    public static readonly AdminContract<MoveCancel, MoveStatus> Cancel = new(
        "move/cancel", AdminEffect.Converges, MoveJson.Default.MoveCancel, MoveJson.Default.MoveStatus,
        "End the move at once. The versions whose bytes have not come are removed here.");

    public static readonly AdminContract<SlashChange, SlashSetting> Slashes = new(
        "move/slashes", AdminEffect.Converges, MoveJson.Default.SlashChange, MoveJson.Default.SlashSetting,
        "Show or set whether a bucket drops the leading slashes of keys, as MinIO does.");

    public static readonly AdminContract<ReportRequest, MoveReport> Report = new(
        "move/report", AdminEffect.Reads, MoveJson.Default.ReportRequest, MoveJson.Default.MoveReport,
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
[JsonSerializable(typeof(MoveStart))]
[JsonSerializable(typeof(MoveStarted))]
[JsonSerializable(typeof(MoveChoice))]
[JsonSerializable(typeof(MoveLimit))]
[JsonSerializable(typeof(MoveKeys))]
[JsonSerializable(typeof(KeysFound))]
[JsonSerializable(typeof(MoveCut))]
[JsonSerializable(typeof(MoveFinish))]
[JsonSerializable(typeof(MoveCancel))]
[JsonSerializable(typeof(MoveStatus))]
[JsonSerializable(typeof(SlashChange))]
[JsonSerializable(typeof(SlashSetting))]
[JsonSerializable(typeof(ReportRequest))]
[JsonSerializable(typeof(MoveReport))]
public sealed partial class MoveJson : JsonSerializerContext;
