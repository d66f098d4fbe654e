namespace Predastore.Simulation.Tests.Replication;

/// <summary>The exceptions that the checkers of two clusters allow. docs/reference/limitations.md describes each.</summary>
internal static class AllowedOutcomes
{
    public static readonly KnownLimit UnnoticedRollback = new("unnoticed-rollback");
    public static readonly KnownLimit LostByRestore = new("lost-by-restore");
    public static readonly KnownLimit DiffersAfterRestore = new("differs-after-restore");
    public static readonly KnownLimit ForgottenDeletion = new("forgotten-deletion");
    public static readonly KnownLimit ChangedAtTarget = new("changed-at-target");
    public static readonly KnownLimit RetentionStillRuns = new("retention-still-runs");
    public static readonly KnownLimit MergePending = new("merge-pending");
    public static readonly KnownLimit RestoredSiteUndeletes = new("restored-site-undeletes");
    public static readonly KnownLimit RejoinRepeats = new("rejoin-repeats");
    public static readonly KnownLimit KeyTakenOver = new("key-taken-over");
}
