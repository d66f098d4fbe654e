namespace Predastore.Actors.Metadata;

/// <content>What a role allows, and how a site answers the state of the other one.</content>
public sealed partial class SiteRow
{
    /// <summary>Id of the identity whose secret seals the tokens of temporary credentials at both sites.</summary>
    public const string SessionKeyId = "sessions";

    /// <summary>True if clients may write.</summary>
    public bool TakesWrites => Role is SiteRole.SiteNone or SiteRole.SitePrimary;

    /// <summary>True for the site that sends.</summary>
    public bool Leads => Role is SiteRole.SitePrimary or SiteRole.SiteDraining;

    /// <summary>True for a site that has no writes of its own.</summary>
    public bool Follows => Role is SiteRole.SiteStandby or SiteRole.SiteHandingOver;

    /// <summary>True if the standby may lack a change of settings.</summary>
    public bool HasUnconfirmed => Whole || Confirmed < Settings?.Number;

    /// <summary>True if the state is that of the other site.</summary>
    public bool Knows(SiteState? peer) => Role != SiteRole.SiteNone && peer?.ClusterId == PeerCluster;

    /// <summary>True if the changes that a primary keeps lead from a mark to its last one.</summary>
    public bool Holds(SettingsMark? mark)
        => mark is not null && Equals(mark.Series, Settings.Series) && mark.Number >= Confirmed && mark.Number <= Settings.Number;

    /// <summary>True if a page goes on where a standby is, or begins a newer series.</summary>
    public bool Takes(SettingsPage page) => page.Series is not null && page.Until >= page.After && (Continues(page)
        || (page.Whole && (Inbox?.Staged?.Series is not { } series || Stamp.IsBelow(series, page.Series))));

    /// <summary>The role after a meeting with the other site; null if the row stays as it is.</summary>
    public SiteRole? RoleAfter(SiteState peer) => !Knows(peer) || peer.Role == SiteRole.SiteNone ? null : Role switch
    {
        SiteRole.SiteFormer => peer.Era > PeerEra ? Role : null,
        _ when Leads && peer.Era > Era => SiteRole.SiteFormer,
        _ when Leads => peer.Role == SiteRole.SiteFormer && Rejoin == RejoinPhase.RejoinNone ? Role : null,
        _ when peer.Role is not (SiteRole.SitePrimary or SiteRole.SiteDraining) => null,
        _ => peer.Era > Era || (peer.Era == Era && Role == SiteRole.SiteHandingOver) ? SiteRole.SiteStandby : null,
    };

    /// <summary>Why this cluster cannot become the standby of another one; null if it can.</summary>
    public string? JoinRefusal(SiteState peer, bool isEmpty)
        => Role != SiteRole.SiteNone && !(Role == SiteRole.SiteStandby && Knows(peer) && Inbox?.Staged is null && Era == 1)
            ? "The standby belongs to a pair of sites already. Run 's3d admin site leave' there."
            : isEmpty ? null : "The standby has objects, uploads or identities. A standby must be empty: set up a new cluster.";

    internal bool Continues(SettingsPage page)
        => Equals(Inbox?.Staged?.Series, page.Series) && Inbox!.Staged.Number == page.After;
}
