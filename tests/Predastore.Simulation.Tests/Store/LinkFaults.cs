namespace Predastore.Simulation.Tests.Store;

/// <summary>Faults of one link, one direction or one port. They last long enough for requests to fail.</summary>
internal static class LinkFaults
{
    public static readonly Trouble[] All = [Trouble.OneLink, Trouble.OneDirection, Trouble.OnePort];

    /// <summary>Returns what it has done.</summary>
    public static string Begin(SimWorld world, Trouble trouble, SimHost host, SimRandom random)
    {
        uint[] others = [.. world.Hosts.Select(other => other.Node).Where(node => node != host.Node)];
        if (others.Length == 0)
            return "a single node has no link";
        Port port = random.Chance(700) ? Port.Data : Port.Peer;
        (bool outgoing, bool incoming) = (trouble, random.Next(4)) switch
        {
            (Trouble.OneDirection, int side) => (side < 2, side >= 2),
            (Trouble.OnePort, < 2 and int side) => (side == 0, side == 1),
            _ => (true, true),
        };
        uint[] peers = trouble == Trouble.OneLink ? [random.Pick(others)] : others;
        foreach (uint peer in peers)
        {
            if (outgoing)
                Break(host.Node, peer);
            if (incoming)
                Break(peer, host.Node);
        }

        world.Clock.After(1 + random.Next(random.Chance(300) ? 40_000 : 8_000), world.Network.Join);
        return $"{trouble} of node {host.Node} with {string.Join(' ', peers)}: out {outgoing}, in {incoming}"
            + (trouble == Trouble.OnePort ? $", {port}" : "");

        void Break(uint from, uint to)
        {
            if (trouble == Trouble.OnePort)
                world.Network.Block(from, to, port);
            else
                world.Network.Cut(from, to);
        }
    }
}
