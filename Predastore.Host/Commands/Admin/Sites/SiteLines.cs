using Predastore.Http.Admin.Sites;
using Predastore.Http.Protocol;
using static Predastore.Http.Admin.Replication.ReplicationText;

namespace Predastore.Host.Commands.Admin.Sites;

/// <summary>What <c>s3d admin site</c> tells people. Keys come from users, and must not steer the terminal.</summary>
internal static class SiteLines
{
    public static void Status(TextWriter output, SiteStatus site)
    {
        string other = $"{site.Remote} at {site.Address}";
        output.WriteLine(site.Role switch
        {
            "none" => "This cluster has no second site.",
            "primary" => $"This site is the primary, in era {site.Era}. The other site is {other}.",
            "draining" => $"This site is switching to {other}. It takes no writes, and sends what is left.",
            "handing-over" => $"This site has stepped down, and waits until {other} has taken era {site.Era}.",
            "standby" => $"This site is the standby, in era {site.Era}. The primary is {other}.",
            _ => $"This site was the primary in era {site.Era}. The other site is {other}.",
        });
        if (site is { Role: not ("none" or "former"), Rejoin: null })
        {
            output.WriteLine(site.CompleteUntil is { } until
                ? $"The standby has all that was acknowledged before {Moment(until)}."
                : "The standby is not complete yet.");
        }

        if (site.Due > 0)
            output.WriteLine($"Versions that the other site lacks: {site.Due:N0}, with {site.DueBytes:N0} bytes.");
        if (site.Rejoin == "running")
            output.WriteLine("A rejoin is running. 's3d admin site report' shows how far it is.");
        if (site.SwitchGivenUp is { } why)
            output.WriteLine($"The last switch was given up. {SafeText.Line(why)}");
        if (site is { Role: not "none", HealthCheck: { } url })
            output.WriteLine($"Health check for a load balancer, with the same path at both sites: {url}");

        foreach (string warning in site.Warnings)
            output.WriteLine($"Warning: {SafeText.Line(warning)}");
    }

    public static string? BeforePromotion(SiteStatus site) => site.Role is "none" or "primary" or "draining" ? null : string.Join(
        Environment.NewLine,
        [
            site.Role == "former" ? "This site lacks all that the other one has taken since it became the primary."
            : site.CompleteUntil is { } until
                ? $"This site has all that the primary acknowledged before {Moment(until)}. "
                    + "Later writes may be missing, in any order."
                : "This site was never complete. Any object may be missing.",
            .. site.Warnings.Select(warning => $"Warning: {SafeText.Line(warning)}"),
            $"Go on only if clients can no longer write to {site.Address}. "
                + "If it still runs, 's3d admin site switch' there loses nothing.",
        ]);

    public static string? BeforeLeaving(SiteStatus site) => site.Role == "none"
        ? null
        : $"This site will take writes, and exchange nothing with {site.Address} any more. Versions that it has not sent: "
            + $"{site.Due:N0}. Only an empty cluster can become a standby again.";

    public static string WhyNotSwitched(SiteStatus site) => site.Role switch
    {
        "primary" => "the switch was given up, and this site takes writes again",
        "draining" => "the switch has not ended. Run it again to wait, or give it up with --cancel",
        "handing-over" => "the other site has not answered, so perhaps no site takes writes. The switch goes on when it is back. "
            + "If it is gone, run 's3d admin site promote' here",
        _ => "the role of this site has changed during the switch",
    };

    public static void Notes(TextWriter output, IEnumerable<RejoinNote> notes)
    {
        foreach (RejoinNote note in notes)
        {
            string what = note is { Bucket: null }
                ? $"{note.Key}"
                : note.Key is null ? $"bucket {note.Bucket}" : $"{note.Bucket}/{note.Key}";
            string version = note.VersionId is null ? "" : $" (version {note.VersionId})";
            output.WriteLine(SafeText.Line($"{note.Kind,-15} {what}{version}  {note.Text}").TrimEnd());
        }
    }

    public static string Sum(RejoinReport report) => string.Join(
        Environment.NewLine,
        $"Settings, none of them applied: {report.RevokedKeys:N0} revoked keys, {report.Settings:N0} others.",
        $"Writes: {report.Merged:N0} merged, {report.LostAndFound:N0} in lost and found, "
            + $"{report.DeletedSince:N0} deleted here since, "
            + $"{report.GivenUp:N0} given up. Deletions: {report.Undone:N0} undone, {report.Arrived:N0} had arrived.",
        report.Done ? "The other site is the standby now. 's3d admin site switch' makes it the primary again."
            : "The rejoin is running.");
}
