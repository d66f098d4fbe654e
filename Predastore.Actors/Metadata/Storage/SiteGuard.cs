namespace Predastore.Actors.Metadata.Storage;

/// <summary>What the role of a site allows.</summary>
internal static class SiteGuard
{
    public static ReplicationError NoDeletions => ReplicationError.Of(ReplicationFaultKind.Role, "The target is the primary, and takes no deletions.");

    /// <summary>Why the role rules out a request of a link; null if it does not.</summary>
    public static ReplicationError? Refusal(MetadataReader rows, ReplicationHeader head)
    {
        SiteRow site = rows.Site() ?? new SiteRow();
        if (!head.Site)
            return site.TakesWrites ? null : ReplicationError.Of(ReplicationFaultKind.Role, WhyReadOnly(rows, site));

        // A primary takes the writes of the other site only while its administrator lets that rejoin.
        bool takes = site.Follows || site is { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen };
        return takes && head.Era == site.Era && head.ClusterId == site.PeerCluster
            ? null
            : ReplicationError.Of(ReplicationFaultKind.Role, "The target is not the standby of this site, or is in another era.");
    }

    /// <summary>What a client is told.</summary>
    public static string WhyReadOnly(MetadataReader rows, SiteRow site) => WhyReadOnly(site, rows.Remote(site.Remote));

    /// <summary>The same, for a caller who has the row of the other site.</summary>
    public static string WhyReadOnly(SiteRow site, RemoteRow? remote)
    {
        string other = remote?.Address ?? site.Remote;
        return site.Role is SiteRole.SiteDraining or SiteRole.SiteHandingOver
            ? $"This site is handing over to the site at {other}, which takes writes in a moment."
            : $"This site is read-only. The primary site at {other} takes writes.";
    }
}
