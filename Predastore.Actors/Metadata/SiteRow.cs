namespace Predastore.Actors.Metadata;

/// <content>What a role allows, and how a site reacts to the state of the other one.</content>
public sealed partial class SiteRow
{
    /// <summary>Id of the identity whose secret encrypts the tokens of temporary credentials at both sites.</summary>
    public const string SessionKeyId = "sessions";

    /// <summary>True if clients may write.</summary>
    public bool TakesWrites => !AwaitsTasks && Role is SiteRole.SiteNone or SiteRole.SitePrimary;

    /// <summary>True while tasks keep the site from taking a step, sending settings and having a recovery point.</summary>
    public bool IsBusy => Tasks.Any(task => task.Kind < StoreTaskKind.Index);

    /// <summary>True while some buckets may lack the new rewind default.</summary>
    public bool IsSpreadingRewindDefault
        => Tasks.Any(task => task.Kind is StoreTaskKind.InheritRewind or StoreTaskKind.InheritRewindDespiteLock);

    /// <summary>True while a standby has only a part of its new settings in force. A part may allow more than all.</summary>
    internal bool HasPartialSettings
        => Tasks is [{ Kind: StoreTaskKind.RemoveOldIdentities or StoreTaskKind.WriteStaged }, ..];

    /// <summary>True after a rollback, until all streams are paused. They count as paused meanwhile.</summary>
    internal bool IsPausingAllStreams => Tasks.Any(task => task.Kind == StoreTaskKind.PauseAllStreams);

    /// <summary>True for the site that sends.</summary>
    public bool Leads => Role is SiteRole.SitePrimary or SiteRole.SiteDraining;

    /// <summary>True for a site that has no writes of its own.</summary>
    public bool Follows => Role is SiteRole.SiteStandby or SiteRole.SiteHandingOver;

    /// <summary>True if the standby may lack a change of settings.</summary>
    public bool HasUnconfirmed => Whole || Confirmed < Settings?.Number;

    /// <summary>True if the state is that of the other site.</summary>
    public bool Knows(SiteState? peer) => Role != SiteRole.SiteNone && peer?.ClusterId == PeerCluster;

    /// <summary>True if the change log of a primary has all changes after a mark.</summary>
    public bool Holds(SettingsMark? mark)
        => mark is not null && Equals(mark.Series, Settings.Series) && mark.Number >= Confirmed && mark.Number <= Settings.Number;

    /// <summary>True if a standby accepts a page: it continues the staged settings, or begins a newer series.</summary>
    public bool Takes(SettingsPage page) => page.Series is not null && page.Until >= page.After && (Continues(page)
        || (page.Whole && (Inbox?.Staged?.Series is not { } series || Stamp.IsBelow(series, page.Series))));

    /// <summary>The role of this site once it has seen the state of the other one; null if the row stays as it is.</summary>
    public SiteRole? RoleAfter(SiteState peer)
    {
        if (!Knows(peer) || peer.Role == SiteRole.SiteNone)
            return null;
        if (Role == SiteRole.SiteFormer)
            return peer.Era > PeerEra ? Role : null;
        if (Leads && peer.Era > Era)
            return SiteRole.SiteFormer;

        // The role stays, but the row has to record that a rejoin is awaited.
        if (Leads)
            return peer.Role == SiteRole.SiteFormer && Rejoin == RejoinPhase.RejoinNone ? Role : null;
        bool peerLeads = peer.Role is SiteRole.SitePrimary or SiteRole.SiteDraining;
        bool peerHasTakenOver = peer.Era > Era || (peer.Era == Era && Role == SiteRole.SiteHandingOver);
        return peerLeads && peerHasTakenOver ? SiteRole.SiteStandby : null;
    }

    /// <summary>
    /// Why this cluster cannot become the standby of another one; null if it can. The texts are replicated state.
    /// </summary>
    public string? JoinRefusal(SiteState peer, bool isEmpty)
    {
        bool repeatsJoin = Role == SiteRole.SiteStandby && Knows(peer) && Inbox?.Staged is null && Era == 1;
        if (Role != SiteRole.SiteNone && !repeatsJoin)
            return "The standby belongs to a pair of sites already. Run 's3d admin site leave' there.";
        return isEmpty ? null : "The standby has objects, uploads or identities. A standby must be empty: set up a new cluster.";
    }

    /// <summary>True if the state is that of the other site, as the standby of this epoch.</summary>
    internal bool HasAsStandby(SiteState? peer) => Knows(peer) && peer!.Role == SiteRole.SiteStandby && peer.Era == Era;

    /// <summary>True if this cluster has been restored since it became the primary.</summary>
    internal bool WasRestored(Counters counters) => Origin != counters.Origin;

    /// <summary>Changes the role, and ends any switchover or rejoin.</summary>
    internal void SetRole(SiteRole role, ulong epoch, long nowMs)
    {
        (Role, Era, SinceMs) = (role, epoch, nowMs);
        (Rejoin, GivesUp, DrainUntilMs, GivenUp) = (RejoinPhase.RejoinNone, false, 0, "");
        SetProblem("", nowMs);
    }

    /// <summary>Records why the other site cannot be reached. An empty text clears the problem.</summary>
    internal void SetProblem(string problem, long nowMs)
    {
        if (problem.Length == 0)
            ProblemSinceMs = 0;
        else if (Problem.Length == 0)
            ProblemSinceMs = nowMs;
        Problem = problem;
    }

    /// <summary>True if a page begins where the staged settings end.</summary>
    internal bool Continues(SettingsPage page)
        => Equals(Inbox?.Staged?.Series, page.Series) && Inbox!.Staged.Number == page.After;
}
