namespace Predastore.Actors.Sites;

/// <summary>The names of the roles of a site, as the admin API and the status report them.</summary>
public static class SiteRoles
{
    /// <summary>The cluster has no second site.</summary>
    public const string None = "none";

    public const string Primary = "primary";

    /// <summary>A primary during a switchover: it accepts no writes, and replicates its backlog.</summary>
    public const string Draining = "draining";

    /// <summary>A primary that has stepped down, and waits for the other site to take over.</summary>
    public const string HandingOver = "handing-over";

    public const string Standby = "standby";

    /// <summary>A primary that was deposed by a failover. It may have writes that the other site lacks.</summary>
    public const string Former = "former";
}
