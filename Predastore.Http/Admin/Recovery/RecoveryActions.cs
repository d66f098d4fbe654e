using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Recovery;

/// <summary>Work that is paused after a restore, a rollback or a jump of the clock.</summary>
public static class RecoveryActions
{
    public static readonly AdminContract<NoArguments, RecoveryStatus> Status = new(
        "recovery/status", AdminEffect.Reads, NoArguments.Form, RecoveryJson.Default.RecoveryStatus,
        "Show what is paused after a restore, a rollback or a clock jump, and what to do next.")
    { Needs = ["admin:ServerInfo"], Examples = ["recovery status"] };

    public static readonly AdminContract<RecoveryResume, RecoveryStatus> Resume = new(
        "recovery/resume", AdminEffect.Changes, RecoveryJson.Default.RecoveryResume, RecoveryJson.Default.RecoveryStatus,
        "Resume all background jobs that delete data or contact other systems. Never run it on a test copy of a live store.")
    {
        Needs = ["admin:Recover"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--migrations", "Also resume unfinished migrations. They delete objects that no longer exist at the source."),
        ],
        Examples = ["recovery resume"],
    };

    public static readonly AdminContract<NoArguments, RecoveryStatus> ReleaseShards = new(
        "recovery/release-shards", AdminEffect.Changes, NoArguments.Form, RecoveryJson.Default.RecoveryStatus,
        "Permanently delete the shards and metadata copies that the restored metadata does not refer to.")
    {
        Needs = ["admin:Recover"],

        // The held shards and metadata copies may be all that is left of the newest history.
        UnderLock = new("Releasing shards"),
        Examples = ["recovery release-shards"],
    };

    public static readonly AdminContract<ClockAcceptance, RecoveryStatus> AcceptClock = new(
        "recovery/accept-clock", AdminEffect.Changes, RecoveryJson.Default.ClockAcceptance, RecoveryJson.Default.RecoveryStatus,
        "Confirm that the clock is correct after a jump. Lifecycle rules and retention periods then follow it.")
    {
        Needs = ["admin:Recover"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--reset-timestamps",
                "Also reset version timestamps that are far ahead. This works once. Run it at both ends of every replication."),
        ],
        Examples = ["recovery accept-clock", "recovery accept-clock --reset-timestamps"],
    };

    internal static AdminContract[] All => [Status, Resume, ReleaseShards, AcceptClock];
}

/// <summary>Selects what to resume.</summary>
/// <param name="Migrations">True to resume unfinished migrations too. They delete what their source no longer has.</param>
public sealed record RecoveryResume(bool Migrations = false);

/// <summary>Selects what follows the clock.</summary>
/// <param name="ResetTimestamps">True to also reset version timestamps that are far ahead. This works once per cluster.</param>
public sealed record ClockAcceptance(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool ResetTimestamps = false);

/// <summary>What is paused until an administrator acts.</summary>
public sealed record RecoveryStatus
{
    /// <summary>True while background jobs that delete data or contact other systems are paused.</summary>
    public required bool JobsPaused { get; init; }

    /// <summary>True while shards that no metadata record refers to are kept.</summary>
    public required bool UnknownShardsKept { get; init; }

    /// <summary>True while the clock is far from the last recorded time.</summary>
    public required bool ClockJumped { get; init; }

    /// <summary>True once version timestamps were reset. Nodes before 0.6.0 leave it out.</summary>
    public bool TimestampsReset { get; init; }

    /// <summary>The buckets with a paused migration, which would synchronize with its source again if resumed.</summary>
    public required IReadOnlyList<string> PausedMigrations { get; init; }

    /// <summary>The buckets whose lifecycle rules are paused.</summary>
    public required IReadOnlyList<string> PausedLifecycle { get; init; }

    /// <summary>The reasons and the next commands; empty if nothing is paused.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }
}

/// <summary>The JSON form of what the recovery actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ClockAcceptance))]
[JsonSerializable(typeof(RecoveryResume))]
[JsonSerializable(typeof(RecoveryStatus))]
public sealed partial class RecoveryJson : JsonSerializerContext;
