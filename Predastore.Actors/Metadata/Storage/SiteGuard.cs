namespace Predastore.Actors.Metadata.Storage;

/// <summary>What the role of a site allows. Commands and queries share these rules. The texts are replicated state.</summary>
internal static class SiteGuard
{
    public static ReplicationError NoDeletions
        => ReplicationError.Of(ReplicationFaultKind.Role, "The target is the primary, and takes no deletions.");

    /// <summary>Why the role rules out a replication request; null if it does not.</summary>
    public static ReplicationError? Refusal(MetadataReader rows, ReplicationHeader header)
    {
        SiteRow site = rows.Site() ?? new SiteRow();
        if (!header.Site)
            return site.TakesWrites ? null : ReplicationError.Of(ReplicationFaultKind.Role, WhyReadOnly(rows, site));

        // A primary accepts the writes of the other site only during a rejoin that its administrator has opened.
        bool accepts = site.Follows || site is { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen };
        return accepts && header.Era == site.Era && header.ClusterId == site.PeerCluster
            ? null
            : ReplicationError.Of(ReplicationFaultKind.Role, "The target is not the standby of this site, or is in another era.");
    }

    /// <summary>The error message for a client.</summary>
    public static string WhyReadOnly(MetadataReader rows, SiteRow site) => WhyReadOnly(site, rows.Remote(site.Remote));

    /// <summary>The same, for a caller who has the row of the other site.</summary>
    public static string WhyReadOnly(SiteRow site, RemoteRow? remote)
    {
        if (site.Role is SiteRole.SiteNone or SiteRole.SitePrimary)
            return "This site is preparing its buckets, and takes writes in a moment.";
        string other = remote?.Address ?? site.Remote;
        return site.Role is SiteRole.SiteDraining or SiteRole.SiteHandingOver
            ? $"This site is handing over to the site at {other}, which takes writes in a moment."
            : $"This site is read-only. The primary site at {other} takes writes.";
    }
}
