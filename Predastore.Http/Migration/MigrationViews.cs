using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration;

/// <summary>Converts migration rows into the responses of admin actions.</summary>
internal static class MigrationViews
{
    // A shorter window gives no reliable rate.
    private const double RateSecondsMin = 10;

    public static MigrationStatus StatusOf(
        IReadOnlyList<MigrationRow> migrations, long nowMs, IReadOnlyList<string> warnings, SpacePlan? plan = null)
    {
        MigrationRow[] running = [.. migrations.Where(RemoteMetadataRows.IsRunning)];
        MigrationSpace? space = plan is null || running.Length == 0 ? null : new(
            plan.Needed, plan.Room, plan.Fits, plan.WhyNotReclaimable is null,
            plan.Describe(isReclaiming: running.Any(migration => migration.Reclaim?.Consent is not null)));

        // Without a consent, a bucket that does not fit is never copied.
        MigrationRow[] moving =
            [.. running.Where(migration => plan is not { Fits: false } || migration.Reclaim?.Consent is not null)];
        long? secondsLeft = space?.Problem is null ? SecondsLeft(moving, nowMs) : null;
        return new([.. migrations.Select(migration => BucketOf(migration, nowMs))], secondsLeft, warnings) { Space = space };
    }

    public static MigratedBucket BucketOf(MigrationRow migration, long nowMs)
        => new(migration.Bucket, migration.Move.Remote, PhaseOf(migration))
        {
            Started = DateTimeOffset.FromUnixTimeMilliseconds(migration.StartedMs),
            Cut = TimeOf(migration.CutMs),
            Ended = TimeOf(migration.EndedMs),
            Listed = migration.Scans > 0,
            Versions = migration.Versions,
            DeleteMarkers = migration.Markers,
            Bytes = migration.Bytes,
            VersionsLeft = migration.RemoteVersions,
            BytesLeft = migration.RemoteBytes,
            Unchecked = migration.Unchecked,
            Failing = migration.Failing,
            SizeOnly = migration.SizeOnly,
            Notes = migration.Notes,
            CurrentOnly = migration.CurrentOnly,
            Verifying = IsVerifying(migration),
            Verified = CountsOf(migration),
            Stuck = IsStuck(migration),
            Paused = migration.IsPaused,
            BytesPerSecond = (long)PerSecond(migration, migration.Rate?.Bytes ?? 0, nowMs),
            Limit = (long)migration.BytesPerSecond,
            Reclaim = migration.Reclaim is not { } reclaim
                ? null
                : new(TimeOf(reclaim.ConsentMs) ?? default, reclaim.Keys, reclaim.Bytes)
                {
                    Stopped = reclaim.Consent is null,
                    Waits = reclaim.Waits.Length > 0 && RemoteMetadataRows.IsRunning(migration) ? reclaim.Waits : null,
                    Kept = reclaim.HasKept ? reclaim.Kept : null,
                },
            Error = migration.Error.Length > 0 ? migration.Error : null,
        };

    public static ReportLine EntryOf(string bucket, MigrationNote note) => note.Kind switch
    {
        NoteKind.NoteSetting when note.Key == MigrationRecords.BucketSettingsKey
            => new("setting", bucket, null, null, note.Text),
        NoteKind.NoteSetting => new("setting", null, note.Key, null, note.Text),
        NoteKind.NoteKept => new("kept", bucket, note.Key.Length > 0 ? note.Key : null, null, note.Text),
        _ => new(KindOf(note.Kind), bucket, note.Key, note.VersionId, note.Text),
    };

    // Nothing is left to wait for, and only the administrator can end the migration.
    public static bool IsStuck(MigrationRow migration)
        => migration is { Move.Phase: MigrationPhase.CutOver, Finish: true, IsSourceChecked: true, OnlyFailuresAreLeft: true }
            and ({ Drop: false, Failing: > 0 } or { HasOpenMismatches: true } or { Accept: false, Reclaim.Kept: > 0 });

    // The listing can end before the first pass has been recorded.
    private static bool IsVerifying(MigrationRow migration) => RemoteMetadataRows.IsRunning(migration)
        && migration is { Reclaim: null }
            and ({ Verification.Stage: not VerifyStage.VerifyDone } or { Verification: null, Reconciled: true });

    private static VerifiedCounts? CountsOf(MigrationRow migration)
        => migration.Verification is not { Final: true, Stage: VerifyStage.VerifyDone } pass
        ? null
        : new(pass.Objects, pass.Bytes, pass.Same, pass.SameBytes)
        {
            Superseded = pass.Superseded,
            Unreadable = pass.Unreadable,
            Unlisted = pass.Unlisted,
            Recovered = migration.Recovered,
            Mismatches = pass.Mismatches,
        };

    private static string KindOf(NoteKind kind) => kind switch
    {
        NoteKind.NoteMismatch => "mismatch",
        NoteKind.NoteUnreadable => "unreadable",
        NoteKind.NoteDropped => "dropped",
        NoteKind.NoteLateWrite => "late write",
        NoteKind.NoteLateWriteLost => "late write lost",
        _ => "changed",
    };

    private static string PhaseOf(MigrationRow migration) => migration.Move.Phase switch
    {
        _ when migration.Cancelled => MigrationPhases.Cancelled,
        MigrationPhase.Copying => MigrationPhases.Copying,
        MigrationPhase.CutOver => migration.Finish ? MigrationPhases.Finishing : MigrationPhases.Cut,
        MigrationPhase.Done => MigrationPhases.Done,
        _ => MigrationPhases.Ending,
    };

    private static DateTimeOffset? TimeOf(long ms) => ms == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static double PerSecond(MigrationRow migration, long amount, long nowMs)
        => migration.PendingVersions > 0 && (nowMs - migration.Rate?.SinceMs) / 1000.0 is >= RateSecondsMin and var seconds
            ? amount / seconds
            : 0;

    // The number of versions dominates for small objects and the bytes for large ones, so the slower estimate wins.
    private static long? SecondsLeft(MigrationRow[] running, long nowMs)
    {
        if (running.Any(migration => migration.Scans == 0 || migration.Error.Length > 0))
            return null;
        double versions = running.Sum(migration => migration.RemoteVersions + (migration.CutMs > 0 ? migration.Unchecked : 0));
        if (versions == 0)
            return 0;
        double bytes = running.Sum(migration => (double)migration.RemoteBytes);
        double byVersions = versions / running.Sum(migration => PerSecond(migration, migration.Rate?.Versions ?? 0, nowMs));
        double byBytes = bytes / running.Sum(migration => PerSecond(migration, migration.Rate?.Bytes ?? 0, nowMs));
        double[] known = [.. new[] { byVersions, byBytes }.Where(double.IsFinite)];

        // The measured rate lags behind a limit that was just lowered.
        double byLimit = running.Where(migration => migration.BytesPerSecond > 0).GroupBy(migration => migration.Move.Remote)
            .Select(migrations => migrations.Sum(migration => (double)migration.RemoteBytes / migration.BytesPerSecond))
            .DefaultIfEmpty().Max();
        return known.Length == 0 ? null : (long)Math.Ceiling(Math.Max(known.Max(), byLimit));
    }
}
