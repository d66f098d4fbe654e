namespace Predastore.Actors.Metadata;

/// <content>What the counters of a migration mean.</content>
public sealed partial class MigrationRow
{
    /// <summary>How <see cref="Error"/> begins if the source cannot be listed.</summary>
    public const string ListingFailed = "The listing failed.";

    /// <summary>How <see cref="Error"/> begins if the data cannot be copied.</summary>
    public const string CopyFailed = "The copy failed.";

    /// <summary>How <see cref="Error"/> begins if the copy fails in this cluster, and not at the source.</summary>
    public const string StoringFailed = $"{CopyFailed} This cluster cannot store the data:";

    /// <summary>How <see cref="Error"/> begins if the source is not the one that the migration began with.</summary>
    public const string SourceChanged = "The migration is paused, because its source has changed.";

    /// <summary>
    /// True while the migration does not use its source. The pause is in <see cref="Error"/>, so that a cluster can have it at
    /// any feature level. From level 7 on, the state machine enforces it too.
    /// </summary>
    public bool IsPaused => Error.StartsWith(SourceChanged, StringComparison.Ordinal);

    /// <summary>True if <see cref="Error"/> is about the source.</summary>
    public bool IsSourceUnusable => Error.Length > 0 && !Error.StartsWith(StoringFailed, StringComparison.Ordinal);

    /// <summary>Versions whose data, tags or locks still have to be fetched from the source.</summary>
    public long PendingVersions => RemoteVersions + Unchecked;

    /// <summary>True if each pending version has failed since the operator last asked to finish.</summary>
    public bool OnlyFailuresAreLeft => PendingVersions == FailedSince;

    /// <summary>True if the final verification is over, and has found mismatches that nobody has accepted.</summary>
    public bool HasOpenMismatches
        => !Accept && Reclaim is null && Verification is { Final: true, Stage: VerifyStage.VerifyDone, Mismatches: > 0 };

    /// <summary>True if nothing keeps the migration from ending.</summary>
    public bool CanEnd => Finish && IsSourceChecked && (Drop ? OnlyFailuresAreLeft : PendingVersions == 0)
        && (Accept || (Reclaim?.Kept ?? 0) == 0) && !HasOpenMismatches;

    /// <summary>
    /// True if the source has been compared since the last request to finish. Once keys are deleted there, the pass that finds
    /// nothing more to delete takes the place of the last scan and the verification.
    /// </summary>
    public bool IsSourceChecked => Reclaim?.HasKept
        ?? (CleanChecks > 0 && Verification is null or { Final: true, Stage: VerifyStage.VerifyDone });

    /// <summary>True once every key has been compared with the source after the cutover, and then been verified.</summary>
    public bool HasAllVersions => this is { Move.Phase: MigrationPhase.CutOver, Reconciled: true }
        and { Verification: { Final: true } or { Stage: VerifyStage.VerifyDone } };

    /// <summary>A clause that says why no keys may be deleted at the source yet, and what to do; null if they may.</summary>
    /// <remarks>The state machine refuses with these texts, so they never change.</remarks>
    public string? WhyNotReclaimable => this switch
    {
        { Move.Phase: MigrationPhase.Copying }
            => "clients still write to the source. Stop them, and run 's3d admin migrate cutover'",
        { Move.Phase: > MigrationPhase.CutOver } => "its migration has ended. Delete its data at the source yourself",
        { CurrentOnly: true } => "its older versions were not migrated. Finish the migration instead",
        { HasAllVersions: false }
            => "its keys are still being listed and verified. 's3d admin migrate status' shows when that is complete",
        { HasOpenMismatches: true } => "the verification has found mismatches. 's3d admin migrate report' lists them",
        _ => null,
    };
}
