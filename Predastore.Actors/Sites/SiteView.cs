using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>The site as one answer to <see cref="GetSite"/> shows it.</summary>
/// <param name="Result">The answer.</param>
/// <param name="ReadMs">A time before the query.</param>
public sealed record SiteView(QueryResult Result, long ReadMs)
{
    private const long SilentMsMax = 30_000;

    /// <summary>Its role is none if the cluster has no second site.</summary>
    public SiteRow Row { get; } = Result.Site?.Row ?? new SiteRow();

    /// <summary>All zero unless the query has asked for it.</summary>
    public SiteProgress Progress => Page.Progress ?? new SiteProgress();

    /// <summary>Of the other site; empty without one.</summary>
    public string Address => Page.Remote?.Address ?? "";

    /// <summary>The role as people and programs read it.</summary>
    public string RoleName => NameOf(Row.Role);

    /// <summary>What a client that writes is told; null if the site takes writes.</summary>
    public string? WhyReadOnly => Row.TakesWrites ? null : SiteGuard.WhyReadOnly(Row, Page.Remote);

    /// <summary>True for a restored or rolled-back primary. It sends nothing: the standby may be newer.</summary>
    public bool IsRestored => Row.Leads && (Row.Origin != Origin || IsOutdated);

    /// <summary>True while this may be a test copy, which must not call the other site.</summary>
    public bool IsQuiet => IsHeld && Flags.Contact != ReplicationFlags.IdOfHold(Result);

    /// <summary>True while a standby that has gone back in time is compared. It needs <see cref="GetSite.Progress"/>.</summary>
    public bool IsComparing => IsStandbyUnverified && Progress.Comparing > 0;

    /// <summary>The cluster id as the health check takes it.</summary>
    public string Id => Convert.ToHexStringLower(Result.Cluster.ClusterId.Span);

    /// <summary>
    /// All that the primary acknowledged before this time is at the standby; null if that is not known. A primary needs
    /// <see cref="GetSite.Progress"/> for it.
    /// </summary>
    public long? UntilMs => Row switch
    {
        { Follows: true, UntilMs: > 0 } => Row.UntilMs,
        { Leads: true, Whole: false, Rejoin: RejoinPhase.RejoinNone }
            when !IsRestored && !IsQuiet && ObjectsUntilMs is { } objects
            => Row.HasUnconfirmed && !Planted.Has(PlantedBug.SettingsNotAwaited)
                ? Math.Min(objects, Row.ChangedSinceMs) : objects,
        _ => null,
    };

    /// <summary>What an administrator must know, in sentences.</summary>
    public IEnumerable<string> Warnings
    {
        get
        {
            if (Row.Role == SiteRole.SiteFormer)
                yield return "The other site is the primary now, so this one takes no writes. Run 's3d admin site rejoin' there.";
            if (IsRestored)
                yield return "This primary was restored from a backup, rolled back or cloned, and sends nothing. "
                    + "The standby may be newer, so run 's3d admin site promote' and 's3d admin site rejoin' there. "
                    + "If it is gone, or if this is a test copy, run 's3d admin site leave' here.";
            if (Row is { Leads: true, Rejoin: RejoinPhase.RejoinAwaited })
                yield return "This site has no standby now. When the other site is back, run 's3d admin site rejoin' here. "
                    + "If it has lost its data, run 's3d admin site leave', and join an empty cluster.";
            if (Row.Problem.Length > 0)
                yield return $"The other site {Row.Remote} has a problem since {TextOf(Row.ProblemSinceMs)}: {Row.Problem}";
            if (Row.Follows && ReadMs - Row.HeardMs > SilentMsMax)
                yield return $"This standby has heard nothing from the primary since {TextOf(Row.HeardMs)}.";
            if (Row.Leads && Progress.Failing > 0)
                yield return $"Versions that the standby does not get: {Progress.Failing}. {Progress.Error}".TrimEnd();
            if (Row.Leads && !IsRestored && Progress.Paused > 0)
                yield return $"Buckets whose replication to the standby is paused: {Progress.Paused}. "
                    + "'s3d admin replication resume' ends the pause.";
            if (Row.Role != SiteRole.SiteNone && SiteDifference.All(this).Warning() is { } differences)
                yield return differences;
            foreach (string warning in RecoveryWarnings.Of(this).Concat(Page.Needs))
                yield return warning;
        }
    }

    internal SitePage Page { get; } = Result.Site ?? new SitePage();

    internal ReplicationFlags Flags { get; init; } = Result.Site?.Flags ?? new ReplicationFlags();

    internal uint Origin => Result.Counters.Origin;

    internal string OriginText => Origin.ToString(CultureInfo.InvariantCulture);

    internal ReplicationHeader Read => new() { Origin = Origin, ReadIndex = Result.ReadIndex };

    internal bool IsHeld => Result.Holds is { PausesJobs: true };

    internal bool IsOutdated => Flags.Outdated == OriginText;

    internal bool IsStandbyUnverified => Row.Leads && Flags.Unverified.Length > 0;

    internal bool HasLevel => Result.Cluster.FeatureLevel >= Feature.RollbackDetection;

    /// <summary>True if both sites detect rollbacks. It needs <see cref="GetSite.Progress"/>.</summary>
    internal bool TracksHistory
        => HistoryRows.Find(Page.History, Page.Remote?.KeyId ?? "", Origin, inbound: false).Token.TargetOrigin != 0;

    internal long? ObjectsUntilMs => Page.Progress switch
    {
        null or { Scanning: > 0 } or { Moving: > 0 } => null,
        _ when IsComparing || (IsStandbyUnverified && Progress.Extra > 0 && TracksHistory) => null,
        { Backlog: > 0 } due => Math.Min(ReadMs, due.OldestMs),
        _ => ReadMs,
    };

    /// <summary>What the other site learns with each call and each answer.</summary>
    internal SiteState State => new()
    {
        ClusterId = Result.Cluster.ClusterId,

        // Feature level 3 cannot renew the origin, and only another origin makes the other site send everything again.
        Origin = IsOutdated ? ~Origin : Origin,

        // The level that the settings need. A call with a setting of level 4 raises it; else a standby of level 3 can follow.
        Level = Result.Cluster.FeatureLevel == Feature.RollbackDetection ? Feature.Sites : Result.Cluster.FeatureLevel,
        Role = Row.Role,
        Era = Row.Era,
        Settings = Row.Settings,
        Staged = Row.Inbox?.Staged,
        Rejoin = Row.Rejoin,
        GivesUp = Row.GivesUp,
        Problem = Row.Role == SiteRole.SiteFormer ? Row.Problem : "",
        PeerOrigin = Row.PeerOrigin,
    };

    /// <summary>False if the other site was restored, and may lack what it once had from this one.</summary>
    internal bool KnowsOrigin(uint origin) => origin == Row.PeerOrigin
        || Flags.Rejoined.EndsWith(FormattableString.Invariant($" {origin}"), StringComparison.Ordinal);

    /// <summary>The view of an answer.</summary>
    public static SiteView Of(QueryResult result, long readMs) => new(result, readMs);

    /// <summary>A time as people read it. It rounds down to whole seconds, so that a promise stays true.</summary>
    public static string TextOf(long ms)
        => DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>A role as people and programs read it.</summary>
    public static string NameOf(SiteRole role) => role switch
    {
        SiteRole.SitePrimary => "primary",
        SiteRole.SiteDraining => "draining",
        SiteRole.SiteHandingOver => "handing-over",
        SiteRole.SiteStandby => "standby",
        SiteRole.SiteFormer => "former",
        _ => "none",
    };
}
