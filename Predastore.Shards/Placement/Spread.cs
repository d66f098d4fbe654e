using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Shards.Placement;

/// <summary>
/// How far a ring keeps the shards of an object apart while all its disks work. A placement with more shards in one zone, host or node is
/// crowded: it survives fewer losses than the layout promises. Immutable.
/// </summary>
public sealed class Spread
{
    private readonly Dictionary<uint, RingMember> _members;

    public Spread(Ring ring, Geometry geometry)
    {
        _members = ring.Members.ToDictionary(member => member.StorageId);
        // The hash chooses among equal places only, so every hash gives the same counts.
        (int zone, int host, int node) = Most(ring.Place(ObjectHash.First, geometry.Total));
        (PerZone, PerHost, PerNode) = (Limit(zone), Limit(host), Limit(node));

        // If the whole ring does not survive the loss of such a place, a limit would protect nothing.
        int? Limit(int most) => most <= geometry.M ? most : null;
    }

    /// <summary>The most shards of one object that a zone may hold; null for any number.</summary>
    public int? PerZone { get; }

    /// <summary>The most shards of one object that a host may hold; null for any number.</summary>
    public int? PerHost { get; }

    /// <summary>The most shards of one object that a node may hold; null for any number.</summary>
    public int? PerNode { get; }

    /// <summary>True if too many of these storage ids would be lost together. Those outside the ring do not count.</summary>
    public bool IsCrowded(IEnumerable<uint> placement)
    {
        (int zone, int host, int node) = Most(placement);
        return zone > PerZone || host > PerHost || node > PerNode;
    }

    /// <summary>True if a placement is not crowded after one of its shards went to another storage id.</summary>
    public bool Allows(IEnumerable<uint> placement, int shard, uint storageId) => !IsCrowded(placement.Select((id, at) => at == shard ? storageId : id));

    private (int Zone, int Host, int Node) Most(IEnumerable<uint> placement)
    {
        RingMember[] places = [.. placement.Where(_members.ContainsKey).Select(id => _members[id])];
        (int Zone, int Host, int Node) most = default;
        foreach (RingMember one in places)
        {
            int zone = 0, host = 0, node = 0;
            foreach (RingMember other in places)
            {
                zone += other.Zone == one.Zone ? 1 : 0;
                host += (other.Zone, other.Host) == (one.Zone, one.Host) ? 1 : 0;
                node += (other.Zone, other.Host, other.Node) == (one.Zone, one.Host, one.Node) ? 1 : 0;
            }

            most = (Math.Max(most.Zone, zone), Math.Max(most.Host, host), Math.Max(most.Node, node));
        }

        return most;
    }
}
