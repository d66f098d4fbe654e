using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration;

/// <summary>The rows of moves, as administrators see them.</summary>
internal static class MigrationViews
{
    // A shorter time says too little of the speed.
    private const double RateSecondsMin = 10;

    public static MigrationStatus StatusOf(IReadOnlyList<MigrationRow> moves, long nowMs, IReadOnlyList<string> warnings) => new(
        [.. moves.Select(move => BucketOf(move, nowMs))], SecondsLeft([.. moves.Where(RemoteMetadataRows.IsRunning)], nowMs), warnings);

    public static MigratedBucket BucketOf(MigrationRow move, long nowMs) => new(move.Bucket, move.Move.Remote, PhaseOf(move))
    {
        Started = DateTimeOffset.FromUnixTimeMilliseconds(move.StartedMs),
        Cut = TimeOf(move.CutMs),
        Ended = TimeOf(move.EndedMs),
        Listed = move.Scans > 0,
        Versions = move.Versions,
        DeleteMarkers = move.Markers,
        Bytes = move.Bytes,
        VersionsLeft = move.RemoteVersions,
        BytesLeft = move.RemoteBytes,
        Unchecked = move.Unchecked,
        Failing = move.Failing,
        SizeOnly = move.SizeOnly,
        Notes = move.Notes,
        CurrentOnly = move.CurrentOnly,
        Verifying = IsVerifying(move),
        Verified = CountsOf(move),
        Stuck = move is { Move.Phase: MigrationPhase.CutOver, Finish: true, CleanChecks: > 0, OnlyFailuresAreLeft: true }
            && !IsVerifying(move) && move is { Drop: false, Failing: > 0 } or { HasOpenMismatches: true },
        BytesPerSecond = (long)PerSecond(move, move.Rate?.Bytes ?? 0, nowMs),
        Limit = (long)move.BytesPerSecond,
        Error = move.Error.Length > 0 ? move.Error : null,
    };

    public static ReportLine LineOf(string bucket, MigrationNote note) => note.Kind switch
    {
        NoteKind.NoteSetting when note.Key == RemoteMetadataRows.OfBucket => new("setting", bucket, null, null, note.Text),
        NoteKind.NoteSetting => new("setting", null, note.Key, null, note.Text),
        _ => new(KindOf(note.Kind), bucket, note.Key, note.VersionId, note.Text),
    };

    private static bool IsVerifying(MigrationRow move)
        => RemoteMetadataRows.IsRunning(move) && move.Verification is { Stage: not VerifyStage.VerifyDone };

    private static VerifiedCounts? CountsOf(MigrationRow move)
        => move.Verification is not { Final: true, Stage: VerifyStage.VerifyDone } pass
        ? null
        : new(pass.Objects, pass.Bytes, pass.Same, pass.SameBytes)
        {
            Superseded = pass.Superseded,
            Unreadable = pass.Unreadable,
            Unlisted = pass.Unlisted,
            Recovered = move.Recovered,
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

    private static string PhaseOf(MigrationRow move) => move.Move.Phase switch
    {
        _ when move.Cancelled => "cancelled",
        MigrationPhase.Copying => "copying",
        MigrationPhase.CutOver => move.Finish ? "finishing" : "cut",
        MigrationPhase.Done => "done",
        _ => "ending",
    };

    private static DateTimeOffset? TimeOf(long ms) => ms == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static double PerSecond(MigrationRow move, long amount, long nowMs)
        => move.PendingVersions > 0 && (nowMs - move.Rate?.SinceMs) / 1000.0 is >= RateSecondsMin and var seconds
            ? amount / seconds
            : 0;

    // Small versions take their time by their number, and large ones by their bytes.
    private static long? SecondsLeft(MigrationRow[] running, long nowMs)
    {
        if (running.Any(move => move.Scans == 0 || move.Error.Length > 0))
            return null;
        double versions = running.Sum(move => move.RemoteVersions + (move.CutMs > 0 ? move.Unchecked : 0));
        double bytes = running.Sum(move => (double)move.RemoteBytes);
        double byVersions = versions / running.Sum(move => PerSecond(move, move.Rate?.Versions ?? 0, nowMs));
        double byBytes = bytes / running.Sum(move => PerSecond(move, move.Rate?.Bytes ?? 0, nowMs));
        double[] known = [.. new[] { byVersions, byBytes }.Where(double.IsFinite)];

        // The speed lags behind a limit that was lowered.
        double byLimit = running.Where(move => move.BytesPerSecond > 0).GroupBy(move => move.Move.Remote)
            .Select(moves => moves.Sum(move => (double)move.RemoteBytes / move.BytesPerSecond)).DefaultIfEmpty().Max();
        return versions == 0 ? 0 : known.Length == 0 ? null : (long)Math.Ceiling(Math.Max(known.Max(), byLimit));
    }
}
