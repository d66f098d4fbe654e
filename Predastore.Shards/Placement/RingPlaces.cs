namespace Predastore.Shards.Placement;

/// <summary>
/// The zones, hosts and nodes of a ring as small numbers, and the choice of disks that are far apart. Immutable.
/// </summary>
internal sealed class RingPlaces
{
    // A load counts the shards in a zone, on a host and on a node, in that order of weight.
    private const int LoadBits = 16;

    private readonly int[] _nodeOfMember;
    private readonly (int Zone, int Host, int Members)[] _nodes;

    public RingPlaces(RingMember[] members)
    {
        Dictionary<string, int> zones = [];
        Dictionary<(string, string), int> hosts = [];
        Dictionary<(string, string, uint), int> nodes = [];
        _nodeOfMember = [.. members.Select(member => Number(nodes, (member.Zone, member.Host, member.Node)))];
        _nodes = new (int, int, int)[nodes.Count];
        foreach ((RingMember member, int node) in members.Zip(_nodeOfMember))
            _nodes[node] = (Number(zones, member.Zone), Number(hosts, (member.Zone, member.Host)), _nodes[node].Members + 1);
    }

    /// <summary>
    /// Takes each time the first candidate with the lowest load. It reads candidates only until one has the lowest load that any
    /// member can have, so the cost grows with the shards and the nodes, not with the disks.
    /// </summary>
    public List<int> Choose(IEnumerable<int> candidates, int count)
    {
        using IEnumerator<int> more = candidates.GetEnumerator();
        List<int> seen = [], chosen = [];
        int[] inZone = new int[_nodes.Length], onHost = new int[_nodes.Length], onNode = new int[_nodes.Length];
        while (chosen.Count < count && FindBest() is >= 0 and int best)
        {
            int node = _nodeOfMember[seen[best]];
            chosen.Add(seen[best]);
            seen.RemoveAt(best);
            inZone[_nodes[node].Zone]++;
            onHost[_nodes[node].Host]++;
            onNode[node]++;
        }

        return chosen;

        long Load(int node) => ((((long)inZone[_nodes[node].Zone] << LoadBits) | (uint)onHost[_nodes[node].Host]) << LoadBits)
            | (uint)onNode[node];

        int FindBest()
        {
            long lowest = long.MaxValue, bestLoad = long.MaxValue;
            for (int node = 0; node < _nodes.Length; node++)
                lowest = onNode[node] < _nodes[node].Members ? Math.Min(lowest, Load(node)) : lowest;

            int best = -1;
            for (int i = 0; bestLoad > lowest; i++)
            {
                if (i == seen.Count && !more.MoveNext())
                    break;
                if (i == seen.Count)
                    seen.Add(more.Current);
                if (Load(_nodeOfMember[seen[i]]) is long load && load < bestLoad)
                    (best, bestLoad) = (i, load);
            }

            return best;
        }
    }

    private static int Number<T>(Dictionary<T, int> numbers, T name)
        where T : notnull => numbers.TryGetValue(name, out int number) ? number : numbers[name] = numbers.Count;
}
