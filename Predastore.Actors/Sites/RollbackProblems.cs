using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>The problems after one end of a replication was restored, rolled back or cloned.</summary>
internal static class RollbackProblems
{
    public const string Isolated =
        "This site was restored or rolled back, and does not contact the other site. If it is the real "
        + "site and not a test copy, run 's3d admin recovery resume'.";

    // How long an event that needs no action is shown.
    private const long RecentMs = TimeSpan.MillisecondsPerHour;

    public static IEnumerable<Problem> Of(SiteView view)
    {
        if (view is { IsIsolated: true, IsRestored: false, Row.Role: not SiteRole.SiteNone })
            yield return ProblemKinds.RecoveryWaiting.Of(SiteProblems.SubjectOf(view), Isolated);
        if (Unverified(view) is { } unverified)
            yield return ProblemKinds.SiteNeedsDecision.Of(SiteProblems.SubjectOf(view), unverified);

        foreach (HistoryRow row in view.Page.History.Where(row => row.Inbound ? !row.Retired : row.Token.Origin == view.Origin))
        {
            (HistoryToken token, bool isSiteKey) = (row.Token, view.Page.SiteKeys.Contains(row.Token.KeyId));
            if (IsRecent(token.TargetBehindMs) && !isSiteKey)
            {
                yield return ProblemKinds.ReplicationRolledBack.Of(
                    $"replication key {token.KeyId}",
                    $"{(row.Inbound ? "This cluster" : "A replication target")} was found to be rolled back at "
                    + $"{TimeText.Format(token.TargetBehindMs)} (key {token.KeyId}). The source offers all versions again. "
                    + "On the source, 's3d admin replication verify' lists deleted versions that have reappeared on the target.");
            }

            if ((row.Stalled || IsRecent(token.ForkMs)) && !(isSiteKey && row.Inbound && !view.Row.Follows))
                yield return ProblemKinds.ReplicationRolledBack.Of($"replication key {token.KeyId}", ForkWarning(row, isSiteKey));
        }

        bool IsRecent(long ms) => ms > 0 && view.ReadMs - ms is > -RecentMs and < RecentMs;
    }

    /// <summary>Why a standby that was rolled back cannot take over yet; null if it can.</summary>
    public static string? Unverified(SiteView view) => !view.IsStandbyUnverified ? null : view.Progress switch
    {
        { Comparing: > 0 } => "The standby was restored or rolled back, and is being compared with this site. "
            + "'s3d admin replication status' shows the progress.",
        { Extra: > 0 and var extra } => "The standby was restored or rolled back, and has versions that this site has deleted: "
            + $"{extra}. 's3d admin replication findings' lists them, and 's3d admin site rejoin' on this site moves them to "
            + $"lost and found{(view.TracksHistory ? "" : " once both sites have feature level 4")}.",
        _ => null,
    };

    private static string ForkWarning(HistoryRow row, bool isSiteKey)
    {
        string who = (row.Inbound, isSiteKey) switch
        {
            (false, _) => "this cluster",
            (true, true) => "the primary",
            (true, false) => "a replication source",
        };
        string advice = (row.Stalled, isSiteKey) switch
        {
            (false, _) => "Replication from the other copy continues. Shut the clone down.",
            (true, true) => "If that copy is the real primary, run 's3d admin site failover' and 's3d admin site rejoin' on "
                + "this site. That keeps the writes of both sites.",
            (true, false) => "If that copy is the real source, run 's3d admin recovery resume' on it. "
                + "This cluster keeps its newer versions.",
        };
        return $"A rolled-back or cloned copy of {who} was refused at {TimeText.Format(row.Token.ForkMs)} "
            + $"(key {row.Token.KeyId}). {advice}";
    }
}
