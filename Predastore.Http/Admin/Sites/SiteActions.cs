using System.Text.Json.Serialization;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Http.Admin.Sites;

/// <summary>A primary site and its standby.</summary>
public static class SiteActions
{
    public static readonly AdminContract<NoArguments, SiteStatus> Status = new(
        "site/status", AdminEffect.Reads, NoArguments.Form, SiteJson.Default.SiteStatus,
        "Show the role of this site, and up to which time the standby has everything.");

    public static readonly AdminContract<SiteJoin, SiteStatus> Join = new(
        "site/join", AdminEffect.Converges, SiteJson.Default.SiteJoin, SiteJson.Default.SiteStatus,
        "Make an empty cluster the standby of this one. It gets all buckets, users, keys and settings.");

    public static readonly AdminContract<SiteSwitchRequest, SiteStatus> Switch = new(
        "site/switch", AdminEffect.Changes, SiteJson.Default.SiteSwitchRequest, SiteJson.Default.SiteStatus,
        "At the primary: pause writes, send what is left, and let the standby take over. Nothing is lost.");

    public static readonly AdminContract<NoArguments, SiteStatus> Promote = new(
        "site/promote", AdminEffect.Converges, NoArguments.Form, SiteJson.Default.SiteStatus,
        "At the standby: take over from a primary that is gone. Its last writes may be missing.");

    public static readonly AdminContract<SiteRejoin, SiteStatus> Rejoin = new(
        "site/rejoin", AdminEffect.Converges, SiteJson.Default.SiteRejoin, SiteJson.Default.SiteStatus,
        "At a promoted site: take the writes that never arrived from the former primary, and make that the standby.");

    public static readonly AdminContract<RejoinReportRequest, RejoinReport> Report = new(
        "site/report", AdminEffect.Reads, SiteJson.Default.RejoinReportRequest, SiteJson.Default.RejoinReport,
        "Show what the last rejoin did with each change of the former primary.");

    public static readonly AdminContract<NoArguments, SiteStatus> Leave = new(
        "site/leave", AdminEffect.Converges, NoArguments.Form, SiteJson.Default.SiteStatus,
        "Make this site a cluster of its own, which keeps its data and takes writes. The other site is not asked.");
}

/// <summary>Names the standby, and the way back.</summary>
/// <param name="Remote">The standby. Its key comes from <c>remote accept --site</c> there.</param>
/// <param name="Address">Where the standby reaches this cluster. The default is its public URL, or this node.</param>
/// <param name="Ca">The CA of the certificate there, in PEM. The default is that of this cluster.</param>
/// <param name="PlainHttp">Allows an address with http://.</param>
/// <param name="AllowDifferences">
/// The cluster files may differ in region, domains, root keys and Vault. Joined sites accept their present differences.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SiteJoin(
    string? Remote = null, string? Address = null, string? Ca = null, bool PlainHttp = false, bool AllowDifferences = false)
{
    /// <summary>The proxy through which the standby reaches this cluster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProxyChange? Proxy { get; init; }
}

/// <summary>Begins or cancels a switch.</summary>
/// <param name="Force">
/// Also if multipart uploads are open, the standby lacks targets of events or remotes, it may hold deleted objects, or the
/// sites differ in root keys or settings.
/// </param>
/// <param name="DrainSeconds">If the standby does not have everything by then, the primary takes writes again.</param>
/// <param name="Cancel">Gives up the switch that is under way.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SiteSwitchRequest(bool Force = false, uint DrainSeconds = 60, bool Cancel = false);

/// <summary>Begins a rejoin.</summary>
/// <param name="GiveUp">Versions that cannot be brought are named in the report, and are lost.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SiteRejoin(bool GiveUp = false);

/// <summary>Asks for a page of the report.</summary>
/// <param name="After">The value of <c>next</c> in the page before.</param>
public sealed record RejoinReportRequest(string? After = null);

/// <summary>The JSON form of what the actions of a site take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(SiteJoin))]
[JsonSerializable(typeof(SiteSwitchRequest))]
[JsonSerializable(typeof(SiteRejoin))]
[JsonSerializable(typeof(RejoinReportRequest))]
[JsonSerializable(typeof(SiteStatus))]
[JsonSerializable(typeof(RejoinReport))]
public sealed partial class SiteJson : JsonSerializerContext;
