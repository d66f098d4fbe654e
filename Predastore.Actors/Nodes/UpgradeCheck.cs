using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Nodes;

/// <summary>A node as an upgrade sees it.</summary>
/// <param name="Node">Its number.</param>
/// <param name="Version">Version of its program; empty if the node does not answer, or does not say.</param>
/// <param name="LevelMin">Lowest feature level that it serves; 0 if the node does not answer.</param>
/// <param name="LevelMax">Highest one, likewise.</param>
/// <param name="Hindrance">Why the node keeps the cluster from its next level, and what to do about it; empty if it does not.</param>
public sealed record UpgradeNode(uint Node, string Version, uint LevelMin, uint LevelMax, string Hindrance)
{
    /// <summary>True if the node said what it is.</summary>
    public bool Answers => LevelMax > 0;
}

/// <summary>
/// Whether the cluster can have a higher feature level. It can once every node that belongs to it answers and serves that level: a node that
/// does not would be shut out for good.
/// </summary>
/// <param name="Level">The level in force.</param>
/// <param name="Goal">The highest level that any node serves; the level in force if there is no higher one.</param>
/// <param name="Nodes">Every node of the cluster, by number.</param>
public sealed record UpgradeCheck(uint Level, uint Goal, IReadOnlyList<UpgradeNode> Nodes)
{
    /// <summary>True if no node serves a higher level than the one in force.</summary>
    public bool IsDone => Goal == Level;

    /// <summary>True if the goal can be put in force.</summary>
    public bool IsReady => !IsDone && Nodes.All(node => node.Hindrance.Length == 0);

    /// <summary>Judges what the cluster's rows and its nodes say.</summary>
    /// <param name="rows">Answer to <see cref="GetCluster"/>.</param>
    /// <param name="asked">The node that judges.</param>
    /// <param name="configured">Nodes in its cluster file.</param>
    /// <param name="reports">What they say of themselves.</param>
    /// <exception cref="StoreException">The metadata group has a leader, but no cluster record yet.</exception>
    public static UpgradeCheck Make(QueryResult rows, uint asked, IReadOnlyCollection<uint> configured, IReadOnlyCollection<NodeReport> reports)
    {
        uint level = rows.Cluster?.FeatureLevel ?? throw StoreException.NotCreated();
        NodeReport? newest = reports.MaxBy(report => report.LevelMax);
        uint goal = Math.Max(level, newest?.LevelMax ?? 0);
        var byNode = reports.ToDictionary(report => report.Node);
        HashSet<uint> members = [.. Members(rows, reports)];

        // Every node that runs has a write session. One that has ended is closed after a minute. A definition lists all
        // nodes, so any other session is that of a removed one.
        IEnumerable<uint> writers = rows.Sessions.Where(session => !session.Closed && level < Feature.OneDefinition)
            .Select(session => session.Node);
        return new UpgradeCheck(level, goal, [.. configured.Union(members).Union(writers).Order().Select(Judge)]);

        UpgradeNode Judge(uint node)
        {
            if (byNode.GetValueOrDefault(node) is not { } report)
            {
                return new UpgradeNode(node, "", 0, 0, configured.Contains(node)
                    ? "does not respond: start it, or, if it is permanently lost, "
                        + $"run 's3d admin node remove --node {node}', and delete it from any cluster file"
                    : $"is not in the cluster file of node {asked}, and " + (members.Contains(node)
                        ? "belongs to the cluster: use one cluster file on all nodes, "
                            + "or remove its metadata replica and its disks"
                        : "was online a minute ago: use one cluster file on all nodes, or, if it is gone, "
                            + "try again in a minute"));
            }

            // A program that names no range knows level 1 only.
            (uint min, uint max) = (Math.Max(report.LevelMin, 1), Math.Max(report.LevelMax, 1));
            string hindrance = goal == level || FeatureLevels.Serve(min, max, goal) ? ""
                : $"supports feature levels up to {max} only: install version {newest!.Version} on it";
            return new UpgradeNode(node, report.Version, min, max, hindrance);
        }
    }

    // Whoever has a disk or a metadata replica, whatever a cluster file says.
    private static IEnumerable<uint> Members(QueryResult rows, IEnumerable<NodeReport> reports)
    {
        IEnumerable<uint> replicas = reports.Where(report => report.Replica?.Members?.Members.Count > 0)
            .OrderByDescending(report => report.Replica.Role == ReplicaRoles.Leader)
            .ThenByDescending(report => report.Replica.Commit)
            .Take(1).SelectMany(report => Raft.Core.Membership.From(report.Replica.Members).All).Select(replica => replica.Node);
        return rows.Rings.Take(1).SelectMany(ring => ring.Members).Select(member => member.Node)
            .Concat(rows.Storages.Where(storage => storage.State != StorageState.StorageRemoved).Select(storage => storage.Node))
            .Concat(replicas);
    }
}
