using System.Text.Json.Serialization;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Http.Admin.Sites;

/// <summary>A primary site and its standby.</summary>
public static class SiteActions
{
    public static readonly AdminContract<NoArguments, SiteStatus> Status = new(
        "site/status", AdminEffect.Reads, NoArguments.Form, SiteJson.Default.SiteStatus,
        "Show the role of this site and the recovery point of the standby.")
    { Needs = ["admin:SiteReplicationInfo"], Examples = ["site status"] };

    public static readonly AdminContract<SiteJoin, SiteStatus> Join = new(
        "site/join", AdminEffect.Converges, SiteJson.Default.SiteJoin, SiteJson.Default.SiteStatus,
        "Make an empty cluster the standby of this one. It receives all buckets, users, access keys and settings.")
    {
        Needs = ["admin:SiteReplicationAdd"],
        UnderLock = LockRule.PairsSites<SiteJoin>(_ => true),
        Flags =
        [
            new("--remote NAME", "The standby, as registered with 's3d admin remote set'.") { IsRequired = true },
            new("--address URL",
                "The URL at which the standby reaches this cluster. Default: [s3] public_url, or the node that handles the "
                + "request."),
            new("--ca FILE", "The CA of the certificate at --address (PEM). Default: this cluster's CA."),
            new("--plain-http", "Allow an address with http://."),
            .. RemoteActions.ProxyFlags("The proxy through which the standby reaches this cluster."),
            new("--allow-differences",
                "Join even if region, domains, root keys or Vault settings differ between the cluster files. If the sites "
                + "are already joined, accept their current differences."),
        ],
        Examples = ["site join --remote dr --address https://main.example.com:8443 --ca main-ca.pem"],
    };

    public static readonly AdminContract<SiteSwitchRequest, SiteStatus> Switch = new(
        "site/switch", AdminEffect.Changes, SiteJson.Default.SiteSwitchRequest, SiteJson.Default.SiteStatus,
        "Planned switchover, run on the primary: pause writes, replicate the backlog, and let the standby take over. No data is "
        + "lost.")
    {
        Needs = ["admin:SiteReplicationOperation"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            new("--force",
                "Switch over even if multipart uploads are open, the standby is missing event targets or remotes, the "
                + "standby was restored and may hold deleted objects, or the sites differ in root keys or settings."),
            new("--drain-seconds SECONDS", "Abort and accept writes again if the standby has not caught up after this time.")
            { Default = 60 },
            new("--cancel", "Cancel the switchover that is in progress."),
        ],
        Examples = ["site switchover --config primary.toml"],
    };

    public static readonly AdminContract<NoArguments, SiteStatus> Promote = new(
        "site/promote", AdminEffect.Converges, NoArguments.Form, SiteJson.Default.SiteStatus,
        "Failover, run on the standby: take over from a failed primary. Its most recent writes may be missing.")
    {
        Needs = ["admin:SiteReplicationOperation"],
        UnderLock = LockRule.Allowed,
        Examples = ["site failover --config standby.toml"],
    };

    public static readonly AdminContract<SiteRejoin, SiteStatus> Rejoin = new(
        "site/rejoin", AdminEffect.Converges, SiteJson.Default.SiteRejoin, SiteJson.Default.SiteStatus,
        "After a failover, run on the new primary: merge the unreplicated writes of the former primary, and make it the "
        + "standby.")
    {
        Needs = ["admin:SiteReplicationOperation"],
        UnderLock = LockRule.Allowed,
        Flags = [new("--give-up", "Discard the versions that cannot be copied from the former primary. The report lists them.")],
        Examples = ["site rejoin --config standby.toml"],
    };

    public static readonly AdminContract<RejoinReportRequest, RejoinReport> Report = new(
        "site/report", AdminEffect.Reads, SiteJson.Default.RejoinReportRequest, SiteJson.Default.RejoinReport,
        "Show what the last rejoin did with each change of the former primary.")
    { Needs = ["admin:SiteReplicationOperation"], Examples = ["site report"] };

    public static readonly AdminContract<NoArguments, SiteStatus> Leave = new(
        "site/leave", AdminEffect.Converges, NoArguments.Form, SiteJson.Default.SiteStatus,
        "Make this site an independent cluster that keeps its data and accepts writes. The other site is not contacted.")
    { Needs = ["admin:SiteReplicationRemove"], UnderLock = LockRule.Allowed, Examples = ["site leave"] };

    internal static AdminContract[] All => [Status, Join, Switch, Promote, Rejoin, Report, Leave];
}

/// <summary>Names the standby, and how it reaches this cluster.</summary>
/// <param name="Remote">The remote of the standby. Its key comes from <c>remote accept --site</c> on the standby.</param>
/// <param name="Address">The address at which the standby reaches this cluster. Default: the public URL, or this node.</param>
/// <param name="Ca">The CA of the certificate at that address, in PEM format. Default: the CA of this cluster.</param>
/// <param name="PlainHttp">True to allow an http:// address.</param>
/// <param name="AllowDifferences">
/// True if the cluster files may differ in region, domains, root keys and Vault. For sites that are already joined, this accepts
/// their current differences.
/// </param>
public sealed record SiteJoin(
    string? Remote = null, string? Address = null, string? Ca = null, bool PlainHttp = false, bool AllowDifferences = false)
{
    /// <summary>The proxy through which the standby reaches this cluster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProxyChange? Proxy { get; init; }
}

/// <summary>Starts or cancels a switchover.</summary>
/// <param name="Force">
/// True to switch over even if multipart uploads are open, the standby lacks event targets or remotes, it may hold deleted
/// objects, or the sites differ in root keys or settings.
/// </param>
/// <param name="DrainSeconds">If the standby has not caught up within this time, the primary accepts writes again.</param>
/// <param name="Cancel">True to cancel the running switchover.</param>
public sealed record SiteSwitchRequest(bool Force = false, uint DrainSeconds = 60, bool Cancel = false);

/// <summary>Starts a rejoin.</summary>
/// <param name="GiveUp">True to skip versions that cannot be transferred. They are listed in the report, and are lost.</param>
public sealed record SiteRejoin(bool GiveUp = false);

/// <summary>Requests a page of the rejoin report.</summary>
/// <param name="After">The value of <c>next</c> from the previous page.</param>
public sealed record RejoinReportRequest(string? After = null);

/// <summary>Source-generated JSON serialization for the site actions.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(SiteJoin))]
[JsonSerializable(typeof(SiteSwitchRequest))]
[JsonSerializable(typeof(SiteRejoin))]
[JsonSerializable(typeof(RejoinReportRequest))]
[JsonSerializable(typeof(SiteStatus))]
[JsonSerializable(typeof(RejoinReport))]
public sealed partial class SiteJson : JsonSerializerContext;
