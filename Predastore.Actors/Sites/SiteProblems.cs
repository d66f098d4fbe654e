using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Actors.Sites;

/// <summary>The problems of a pair of sites, as one of them sees them. Pure.</summary>
internal static class SiteProblems
{
    public static IEnumerable<Problem> Of(SiteView view) =>
    [
        .. Roles(view).Select(message => SiteNeedsDecision.Of(SubjectOf(view), message)), .. Replication(view),
        .. RollbackProblems.Of(view), .. view.Page.Needs.Select(need => SitesDiffer.Of(SubjectOf(view), need)),
    ];

    public static string SubjectOf(SiteView view) => $"site {view.Row.Remote}".TrimEnd();

    private static IEnumerable<string> Roles(SiteView view)
    {
        if (view.Row.Role == SiteRole.SiteFormer)
        {
            yield return "The other site is now the primary, so this site accepts no writes. "
                + "Run 's3d admin site rejoin' on the primary.";
        }

        if (view.IsRestored)
        {
            yield return "This primary was restored from a backup, rolled back or cloned, and replicates nothing. The "
                + "standby may be newer, so run 's3d admin site failover' and 's3d admin site rejoin' on the standby. If the "
                + "standby is gone, or if this is a test copy, run 's3d admin site leave' on this site.";
        }

        if (view.Row is { Leads: true, Rejoin: RejoinPhase.RejoinAwaited })
        {
            yield return "This site currently has no standby. When the other site is back, run 's3d admin site rejoin' on "
                + "this site. If the other site has lost its data, run 's3d admin site leave', and join an empty cluster.";
        }
    }

    private static IEnumerable<Problem> Replication(SiteView view)
    {
        (SiteRow row, string site) = (view.Row, SubjectOf(view));
        if (row.Problem.Length > 0)
        {
            yield return StandbyStalled.Of(
                site,
                $"The other site {row.Remote} has had a problem since {TimeText.Format(row.ProblemSinceMs)}: {row.Problem}");
        }

        if (row.Follows && view.ReadMs - row.HeardMs > SiteView.SilenceMsMax)
        {
            yield return StandbyStalled.Of(
                site, $"This standby has heard nothing from the primary since {TimeText.Format(row.HeardMs)}.");
        }

        if (row.Leads && view.Progress.Failing > 0)
        {
            yield return ReplicationFails.Of(
                site,
                $"Versions that fail to replicate to the standby: {view.Progress.Failing}. {view.Progress.Error}".TrimEnd());
        }

        if (row.Leads && !view.IsRestored && view.Progress.Paused > 0)
        {
            const string Resume = "s3d admin replication resume";
            yield return ReplicationPaused.Of(
                site, $"Buckets whose replication to the standby is paused: {view.Progress.Paused}. '{Resume}' resumes it.") with
            {
                Command = Resume,
            };
        }

        if (row.Role != SiteRole.SiteNone && SiteDifference.All(view).Warning() is { } differences)
            yield return SitesDiffer.Of(site, differences);
    }
}
