using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>The state of this site, derived from one <see cref="GetSite"/> query.</summary>
/// <param name="Result">The result of the query.</param>
/// <param name="ReadMs">A time before the query.</param>
public sealed record SiteView(QueryResult Result, long ReadMs)
{
    internal const long SilenceMsMax = 30_000;

    /// <summary>The site's row. Its role is none if the cluster has no second site.</summary>
    public SiteRow Row { get; } = Result.Site?.Row ?? new SiteRow();

    /// <summary>All zero unless the query requested it.</summary>
    public SiteProgress Progress => Page.Progress ?? new SiteProgress();

    /// <summary>The address of the other site; empty if there is none.</summary>
    public string Address => Page.Remote?.Address ?? "";

    /// <summary>The role, as one of <see cref="SiteRoles"/>.</summary>
    public string RoleName => NameOf(Row.Role);

    /// <summary>
    /// True for a primary that has never exchanged a history token with its standby, as sites do from feature level 4. Needs
    /// <see cref="GetSite.Progress"/>.
    /// </summary>
    public bool MayHaveLevel3Standby => Row.Leads
        && !Page.History.Any(row => Page.SiteKeys.Contains(row.Token.KeyId) && (row.Inbound || row.Token.TargetOrigin != 0));

    /// <summary>The feature level that both sites have. The other site counts as level 3 until it reports 5 or more.</summary>
    public uint CommonLevel => Row.Role == SiteRole.SiteNone
        ? Result.Cluster.FeatureLevel
        : Math.Min(Result.Cluster.FeatureLevel, Math.Max(Row.PeerLevel, Feature.Sites));

    /// <summary>The error message for a client that writes; null if the site accepts writes.</summary>
    public string? WhyReadOnly => Row.TakesWrites ? null : SiteGuard.WhyReadOnly(Row, Page.Remote);

    /// <summary>True for a restored or rolled-back primary. It sends nothing, because the standby may be newer.</summary>
    public bool IsRestored => Row.Leads && (Row.Origin != Origin || IsOutdated);

    /// <summary>True while this may be a test copy, which must not contact the other site.</summary>
    public bool IsIsolated => IsOnSafetyHold && Flags.Contact != ReplicationFlags.IdOfHold(Result);

    /// <summary>True while a rolled-back standby is being compared. Needs <see cref="GetSite.Progress"/>.</summary>
    public bool IsComparing => IsStandbyUnverified && Progress.Comparing > 0;

    /// <summary>The cluster ID in the form that the health check expects.</summary>
    public string Id => Convert.ToHexStringLower(Result.Cluster.ClusterId.Span);

    /// <summary>
    /// The recovery point: all writes that the primary acknowledged before this time are on the standby. Null if unknown. A
    /// primary needs <see cref="GetSite.Progress"/> for it.
    /// </summary>
    public long? UntilMs => Row switch
    {
        { Follows: true, UntilMs: > 0 } => Row.UntilMs,
        { HasUnconfirmed: true, DroppedNumber: > 0, DroppedSinceMs: 0 } => null,
        { Leads: true, Whole: false, Rejoin: RejoinPhase.RejoinNone }
            when !IsRestored && !IsIsolated && ObjectsRecoveryPointMs is { } objectsMs
            => Row.HasUnconfirmed && !Planted.Has(PlantedBug.SettingsNotAwaited)
                ? Math.Min(Math.Min(objectsMs, Row.ChangedSinceMs), Row.DroppedNumber > 0 ? Row.DroppedSinceMs : long.MaxValue)
                : objectsMs,
        _ => null,
    };

    /// <summary>What needs an administrator's attention.</summary>
    public IEnumerable<Problem> Problems => SiteProblems.Of(this);

    /// <summary>The messages of the problems.</summary>
    public IEnumerable<string> Warnings => Problems.Select(problem => problem.Message);

    internal SitePage Page { get; } = Result.Site ?? new SitePage();

    internal ReplicationFlags Flags { get; init; } = Result.Site?.Flags ?? new ReplicationFlags();

    internal uint Origin => Result.Counters.Origin;

    internal string OriginText => Origin.ToString(CultureInfo.InvariantCulture);

    /// <summary>The point in this cluster's history at which the view was read.</summary>
    internal ReplicationHeader ReadPosition => new() { Origin = Origin, ReadIndex = Result.ReadIndex };

    internal bool IsOnSafetyHold => Result.Holds is { PausesJobs: true };

    /// <summary>True if a rollback was detected below feature level 4, which cannot assign a new origin.</summary>
    internal bool IsOutdated => Flags.Outdated == OriginText;

    internal bool IsStandbyUnverified => Row.Leads && Flags.Unverified.Length > 0;

    internal bool DetectsRollbacks => Result.Cluster.FeatureLevel >= Feature.RollbackDetection;

    /// <summary>The feature level as the other site is told it; 0 below the level that has this field.</summary>
    internal uint ReportedLevel => Result.Cluster.FeatureLevel >= Feature.Administrators ? Result.Cluster.FeatureLevel : 0;

    internal bool HasSafeRejoin => Result.Cluster.FeatureLevel >= Feature.SafeRejoin;

    /// <summary>True if both sites detect rollbacks. Needs <see cref="GetSite.Progress"/>.</summary>
    internal bool TracksHistory
        => HistoryRows.Find(Page.History, Page.Remote?.KeyId ?? "", Origin, inbound: false).Token.TargetOrigin != 0;

    /// <summary>
    /// The recovery point of objects alone, without settings; null while a scan, migration or comparison is open.
    /// </summary>
    internal long? ObjectsRecoveryPointMs => Page.Progress switch
    {
        null or { Scanning: > 0 } or { Moving: > 0 } => null,
        _ when IsComparing || (IsStandbyUnverified && Progress.Extra > 0 && TracksHistory) => null,
        { Backlog: > 0 } progress => Math.Min(ReadMs, progress.OldestMs),
        _ => ReadMs,
    };

    /// <summary>What this site tells the other one in every request and response.</summary>
    internal SiteState State => new()
    {
        ClusterId = Result.Cluster.ClusterId,

        // Feature level 3 cannot renew the origin, and only another origin makes the other site send everything again.
        Origin = IsOutdated ? ~Origin : Origin,

        // The level that the settings need. A call with a newer setting raises it; otherwise a standby of level 3 can
        // follow.
        Level = Math.Min(Result.Cluster.FeatureLevel, Feature.Sites),
        Role = Row.Role,
        Era = Row.Era,
        Settings = Row.Settings,
        Staged = Row.Inbox?.Staged,
        Rejoin = Row.Rejoin,
        GivesUp = Row.GivesUp,
        Problem = Row.Role == SiteRole.SiteFormer ? Row.Problem : "",
        PeerOrigin = Row.PeerOrigin,
    };

    /// <summary>False if the other site was restored, and may lack what it once received from this one.</summary>
    internal bool KnowsOrigin(uint origin) => origin == Row.PeerOrigin
        || Flags.Rejoined.EndsWith(FormattableString.Invariant($" {origin}"), StringComparison.Ordinal);

    /// <summary>Creates the view of a query result.</summary>
    public static SiteView Of(QueryResult result, long readMs) => new(result, readMs);

    /// <summary>The name of a role, as one of <see cref="SiteRoles"/>.</summary>
    public static string NameOf(SiteRole role) => role switch
    {
        SiteRole.SitePrimary => SiteRoles.Primary,
        SiteRole.SiteDraining => SiteRoles.Draining,
        SiteRole.SiteHandingOver => SiteRoles.HandingOver,
        SiteRole.SiteStandby => SiteRoles.Standby,
        SiteRole.SiteFormer => SiteRoles.Former,
        _ => SiteRoles.None,
    };
}
