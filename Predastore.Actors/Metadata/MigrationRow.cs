namespace Predastore.Actors.Metadata;

/// <content>What the counters of a migration mean.</content>
public sealed partial class MigrationRow
{
    /// <summary>How <see cref="Error"/> begins if the source cannot be listed.</summary>
    public const string ListingFailed = "The listing failed.";

    /// <summary>Versions whose data, tags or locks still have to be fetched from the source.</summary>
    public long PendingVersions => RemoteVersions + Unchecked;

    /// <summary>True if each pending version has failed since the operator last asked to finish.</summary>
    public bool OnlyFailuresAreLeft => PendingVersions == FailedSince;

    /// <summary>True if the final verification is over, and has found mismatches that nobody has accepted.</summary>
    public bool HasOpenMismatches => !Accept && Verification is { Final: true, Stage: VerifyStage.VerifyDone, Mismatches: > 0 };

    /// <summary>True if nothing keeps the migration from ending.</summary>
    public bool CanEnd => Finish && CleanChecks > 0 && (Drop ? OnlyFailuresAreLeft : PendingVersions == 0)
        && Verification is null or { Final: true, Stage: VerifyStage.VerifyDone } && !HasOpenMismatches;
}
