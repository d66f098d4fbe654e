using Predastore.Actors.Metadata;

namespace Predastore.Actors.Sites;

/// <summary>What the status says after one end of a replication was restored, rolled back or cloned.</summary>
internal static class RecoveryWarnings
{
    public const string Quiet = "This site was restored or rolled back, and makes no call to the other site. "
        + "If it is the real site and no test copy, run 's3d admin recovery resume'.";

    // For events that need no action.
    private const long ShownMs = TimeSpan.MillisecondsPerHour;

    public static IEnumerable<string> Of(SiteView view)
    {
        if (view is { IsQuiet: true, IsRestored: false, Row.Role: not SiteRole.SiteNone })
            yield return Quiet;
        if (Unverified(view) is { } unverified)
            yield return unverified;

        foreach (HistoryRow row in view.Page.History.Where(row => row.Inbound || row.Token.Origin == view.Origin))
        {
            (HistoryToken token, bool ofSite) = (row.Token, view.Page.SiteKeys.Contains(row.Token.KeyId));
            if (IsRecent(token.TargetBehindMs) && !ofSite)
            {
                yield return $"{(row.Inbound ? "This cluster" : "A replication target")} was found rolled back at "
                    + $"{SiteView.TextOf(token.TargetBehindMs)} (key {token.KeyId}). The source offers all versions again. "
                    + "'s3d admin replication verify' at the source lists deleted versions that are back at the target.";
            }

            if ((row.Stalled || IsRecent(token.ForkMs)) && !(ofSite && row.Inbound && !view.Row.Follows))
                yield return Fork(row, ofSite);
        }

        bool IsRecent(long ms) => ms > 0 && view.ReadMs - ms is > -ShownMs and < ShownMs;
    }

    /// <summary>Why a standby that has gone back in time cannot take over yet; null if it can.</summary>
    public static string? Unverified(SiteView view) => !view.IsStandbyUnverified ? null : view.Progress switch
    {
        { Comparing: > 0 } => "The standby was restored or rolled back, and is being compared with this site. "
            + "'s3d admin replication status' shows the progress.",
        { Extra: > 0 and var extra } => "The standby was restored or rolled back, and has versions that this site has deleted: "
            + $"{extra}. 's3d admin replication findings' lists them, and 's3d admin site rejoin' here moves them to lost and "
            + $"found{(view.TracksHistory ? "" : " once both sites have feature level 4")}.",
        _ => null,
    };

    private static string Fork(HistoryRow row, bool ofSite)
    {
        string who = !row.Inbound ? "this cluster" : ofSite ? "the primary" : "a replication source";
        string advice = !row.Stalled ? "Replication from the other copy continues. Shut the clone down."
            : ofSite ? "If that copy is the real primary, run 's3d admin site promote' and 's3d admin site rejoin' here. "
                + "That keeps the writes of both sites."
            : "If that copy is the real source, run 's3d admin recovery resume' there. This cluster keeps its newer versions.";
        return $"A rolled-back or cloned copy of {who} was refused at {SiteView.TextOf(row.Token.ForkMs)} "
            + $"(key {row.Token.KeyId}). {advice}";
    }
}
