using Predastore.Actors.Sites;
using Predastore.Http.Admin.Sites;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Sites;

/// <summary>Formats the output of <c>s3d admin site</c>. Object keys are untrusted, so they are escaped.</summary>
internal static class SiteLines
{
    public static void Status(TextWriter output, SiteStatus site)
    {
        string other = $"{site.Remote} at {site.Address}";
        output.WriteLine(site.Role switch
        {
            SiteRoles.None => "This cluster has no second site.",
            SiteRoles.Primary => $"This site is the primary, in epoch {site.Era}. The other site is {other}.",
            SiteRoles.Draining => $"This site is switching over to {other}. It rejects writes, and is sending its backlog.",
            SiteRoles.HandingOver
                => $"This site has stepped down, and is waiting for {other} to become primary in epoch {site.Era}.",
            SiteRoles.Standby => $"This site is the standby, in epoch {site.Era}. The primary is {other}.",
            _ => $"This site was the primary in epoch {site.Era}. The other site is {other}.",
        });
        if (site is { Role: not (SiteRoles.None or SiteRoles.Former), Rejoin: null })
        {
            output.WriteLine(site.CompleteUntil is { } until
                ? $"Recovery point: the standby has every write acknowledged before {TimeText.Format(until)}."
                : "There is no recovery point yet: the standby is incomplete.");
        }

        if (site.Due > 0)
            output.WriteLine($"Versions not yet replicated to the other site: {site.Due:N0}, with {site.DueBytes:N0} bytes.");
        if (site.Rejoin == RejoinStates.Running)
            output.WriteLine("A rejoin is running. 's3d admin site report' shows its progress.");
        if (site.SwitchGivenUp is { } why)
            output.WriteLine($"The last switchover was aborted. {SafeText.Line(why)}");
        if (site is { Role: not SiteRoles.None, HealthCheck: { } url })
            output.WriteLine($"Health check for a load balancer, with the same path at both sites: {url}");

        foreach (string warning in site.Warnings)
            output.WriteLine($"Warning: {SafeText.Line(warning)}");
    }

    /// <summary>What a failover to this site may lose; null in the roles that cannot fail over.</summary>
    public static string? FailoverRisk(SiteStatus site)
        => site.Role is SiteRoles.None or SiteRoles.Primary or SiteRoles.Draining ? null : string.Join(
            Environment.NewLine,
            [
                site switch
                {
                    { Role: SiteRoles.Former }
                        => "This site is missing every write that the other site accepted since it became primary.",
                    { CompleteUntil: { } until }
                        => $"Recovery point: this site has every write that the primary acknowledged "
                            + $"before {TimeText.Format(until)}. "
                            + "Later writes may be missing, in any order.",
                    _ => "This site has no recovery point, because it was never complete. Any object may be missing.",
                },
                .. site.Warnings.Select(warning => $"Warning: {SafeText.Line(warning)}"),
                $"Continue only if clients can no longer write to {site.Address}. "
                    + "If that site is still running, run 's3d admin site switchover' on it instead, which loses no data.",
            ]);

    public static string? LeaveRisk(SiteStatus site) => site.Role == SiteRoles.None
        ? null
        : $"This site will accept writes, and stop replicating with {site.Address}. Versions that it has not sent: "
            + $"{site.Due:N0}. Only an empty cluster can become a standby again. Temporary credentials may end.";

    public static string WhyNotSwitched(SiteStatus site) => site.Role switch
    {
        SiteRoles.Primary => "the switchover was aborted, and this site accepts writes again",
        SiteRoles.Draining => "the switchover has not finished. Run the command again to wait, or abort it with --cancel",
        SiteRoles.HandingOver
            => "the other site has not responded, so possibly neither site accepts writes. The switchover continues "
                + "when it is back. If it is lost, run 's3d admin site failover' on this site",
        _ => "the role of this site changed during the switchover",
    };

    public static void Notes(TextWriter output, IEnumerable<RejoinNote> notes)
    {
        foreach (RejoinNote note in notes)
        {
            string what = note switch
            {
                { Bucket: null } => $"{note.Key}",
                { Key: null } => $"bucket {note.Bucket}",
                _ => $"{note.Bucket}/{note.Key}",
            };
            string version = note.VersionId is null ? "" : $" (version {note.VersionId})";
            output.WriteLine(SafeText.Line($"{note.Kind,-15} {what}{version}  {note.Text}").TrimEnd());
        }
    }

    public static string Total(RejoinReport report) => string.Join(
        Environment.NewLine,
        $"Settings changes (only restrictions are applied): {report.RevokedKeys:N0} revoked keys, {report.Settings:N0} others.",
        $"Writes: {report.Merged:N0} merged, {report.LostAndFound:N0} in lost and found, "
            + $"{report.DeletedSince:N0} since deleted on this site, "
            + $"{report.GivenUp:N0} discarded. Deletions: {report.Undone:N0} undone, {report.Arrived:N0} already replicated.",
        report.Done ? "The other site is the standby now. To fail back, run 's3d admin site switchover' on this site."
            : "The rejoin is running.");
}
