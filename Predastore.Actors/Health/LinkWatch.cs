using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Raft;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Health;

/// <summary>
/// Acts on the <see cref="DataLinks"/> of a node. If they keep it from serving objects while another node can, it gives its
/// clients and its leadership away. If no node can, all keep serving what they can. One caller at a time.
/// </summary>
internal sealed partial class LinkWatch(ITopology topology, ClusterViewHolder cluster, ILatencyProbes probes, ILogger log)
{
    private IReadOnlyList<uint> _logged = [];
    private Task _asking = Task.CompletedTask;

    /// <summary>Runs one round.</summary>
    /// <param name="replica">The metadata replica of this node, if it has one.</param>
    /// <param name="evict">Transfers the leadership to one of the given nodes, if this one leads.</param>
    /// <inheritdoc cref="DataLinks.Review"/>
    public (uint[] Due, bool IsWatching) Review(RaftStatus? replica, Action<uint[]> evict)
    {
        DataLinks links = topology.Links;
        (uint[], bool) review = links.Review(topology.Responds);
        IReadOnlyList<uint> broken = links.Broken;
        foreach (uint node in broken.Except(_logged))
        {
            // A QUIC connection keeps the packet size that it has once found to work.
            probes.DropConnections(node);
            LogBroken(log, node);
        }

        foreach (uint node in _logged.Except(broken))
            LogRepaired(log, node);
        _logged = broken;
        uint[] majority = UnreachableMajority(replica);
        links.IsCutOff = majority.Length > 0 || (cluster.Current is { } view && IsCutOff(view));
        if (!links.IsCutOff)
            links.IsOutdone = false;
        else if (majority.Length > 0)
            GiveWay(majority, evict);
        else if (_asking.IsCompleted)
            _asking = AskOthersAsync(evict);
        return review;
    }

    // Two nodes may have two connections, so Raft may still work on one while the membership fails on the other. A leader proves
    // that a majority is running. This node cannot ask those nodes, and will soon leave the cluster to rejoin it.
    private uint[] UnreachableMajority(RaftStatus? replica)
    {
        if (replica is not { Leader: not null, Members: var members })
            return [];
        uint[] unreachable = [.. members.Voters.Select(voter => voter.Node)
            .Where(node => topology.View.Nodes.GetValueOrDefault(node) is { IsUnreachable: true })];
        return unreachable.Length >= members.Quorum ? unreachable : [];
    }

    private bool IsCutOff(ClusterView view)
    {
        if (!view.Ring.Nodes.Values.Any(topology.HasBrokenLinkTo))
            return false;
        ILookup<bool, uint> disks = view.Ring.Nodes.ToLookup(
            disk => disk.Value == topology.View.Self
                || (topology.View.IsAlive(disk.Value) && !topology.Links.IsBroken(disk.Value)),
            disk => disk.Key);
        return !view.Spread.AllowsUpload(disks[true]) || !view.Spread.AllowsDownloadWithout(disks[false]);
    }

    // A witness does not count, because load balancers rarely know it.
    private async Task AskOthersAsync(Action<uint[]> evict)
    {
        uint[] others = [.. cluster.Require().Ring.Nodes.Values.Distinct().Order()
            .Where(node => node != topology.View.Self && topology.Responds(node))];
        bool?[] areCutOff = await Task.WhenAll(others.Select(topology.IsCutOffAsync)).ConfigureAwait(false);
        uint[] better = [.. others.Where((_, at) => areCutOff[at] == false)];

        // Silence proves nothing: the fault may also block the peer port now and then.
        if (better.Length > 0)
            GiveWay(better, evict);
        else if (areCutOff.Contains(true))
            topology.Links.IsOutdone = false;
    }

    private void GiveWay(uint[] better, Action<uint[]> evict)
    {
        if (!topology.Links.IsOutdone)
            LogCutOff(log);
        topology.Links.IsOutdone = true;
        evict(better);
    }

    [LoggerMessage(
        LogLevel.Warning, "Node {Node} responds on its peer port, but not on its data port, so requests avoid its disks. "
        + "Check the firewalls, and that the path carries packets of the full MTU")]
    private static partial void LogBroken(ILogger log, uint node);

    [LoggerMessage(LogLevel.Information, "The link to the data port of node {Node} works again")]
    private static partial void LogRepaired(ILogger log, uint node);

    [LoggerMessage(
        LogLevel.Warning, "This node reaches too few disks, and other nodes reach more, so it reports that it is not ready")]
    private static partial void LogCutOff(ILogger log);
}
