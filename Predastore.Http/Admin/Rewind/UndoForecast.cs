using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Says before a restore for how long it can be undone. It promises only what holds on full disks too.</summary>
/// <param name="Seconds">From the start of the restore. Null if it creates a bucket.</param>
/// <param name="Note">Null if there is a warning.</param>
/// <param name="Warning">Set if objects are displaced and may not come back.</param>
internal sealed record UndoForecast(long? Seconds, string? Note, string? Warning)
{
    // Less is too short to notice a mistake.
    private const long SafeSecondsMin = 10 * TimeSpan.SecondsPerMinute;

    public static UndoForecast Of(RestoreRow plan, RestoreFindings findings, RewindRow state, uint level, long nowMs)
    {
        if (plan.UndeletesBucket || plan.TargetId != plan.BucketId)
            return new UndoForecast(null, $"No existing object changes. To undo it, delete bucket {plan.Target}.", null);

        long window = state.Setting.KeepSeconds, locked = state.Setting.Locked ? window : 0;
        if (state.Pending is { } pending)
        {
            long due = Math.Clamp(((state.PendingSince.WallMs - nowMs) / 1000) + window, 0, window);
            due -= due > SafeSecondsMin ? due % TimeSpan.SecondsPerMinute : 0;
            window = Math.Min(window, Math.Max(due, pending.KeepSeconds));
            locked = pending.Locked ? window : due;
        }

        bool displaces = plan.Counts.Overwritten + plan.Counts.Deleted > 0;
        long spared = displaces && level >= Feature.UndoableRestores ? PastRow.RestoreProtectionSeconds : 0;
        long seconds = Math.Min(window, Math.Max(locked, spared));
        string? obstacle = findings switch
        {
            { HasRoomBytes: true } when findings.RoomBytes < 2 * findings.MetadataBytes
                => "the metadata disk may lack the space for the undo.",
            { UndoExceedsQuota: true } => "the undo may need a higher quota.",
            _ => null,
        };
        string? risk = obstacle ?? seconds switch
        {
            >= SafeSecondsMin => null,
            _ when window >= SafeSecondsMin => "until the upgrade is finished, what it replaces or deletes is evicted "
                + "at once if the disks are short of space.",
            _ => $"what it replaces or deletes expires {(window == 0 ? "at" : $"{Text(window)} after")} its start. "
                + $"To keep that longer, first run: s3d admin rewind set --bucket {plan.Bucket} --keep 24h"
                + (state.Pending is null ? "" : " --lock"),
        };
        if (risk is null)
        {
            return new UndoForecast(seconds, $"It can be undone for {Text(seconds)} after its start"
                + (seconds < window ? $", and for {Text(window)} while the history has room." : "."), null);
        }

        seconds = obstacle is null ? seconds : 0;
        return displaces
            ? new UndoForecast(seconds, null, $"Assume that this restore cannot be undone: {risk}")
            : new UndoForecast(seconds, "No existing object is replaced or deleted.", null);
    }

    private static string Text(long seconds) => new RewindWindow(seconds, Locked: false).ToString();
}
