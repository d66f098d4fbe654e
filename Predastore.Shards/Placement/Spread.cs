using System.Runtime.InteropServices;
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
    private readonly int _parity;

    // The disks that an upload must be able to lose together have the same number.
    private readonly Dictionary<uint, uint> _domains = [];

    public Spread(Ring ring, Geometry geometry)
    {
        _members = ring.Members.ToDictionary(member => member.StorageId);
        // The hash chooses among equal places only, so every hash gives the same counts.
        (int zone, int host, int node) = Most(ring.Place(ObjectHash.First, geometry.Total));
        (PerZone, PerHost, PerNode) = (Limit(zone), Limit(host), Limit(node));
        _parity = geometry.M;
        foreach (IGrouping<(string, string, uint), RingMember> domain in ring.Members.GroupBy(
            disk => (disk.Zone, disk.Host, PerHost is not null ? 0 : PerNode is not null ? disk.Node : disk.StorageId)))
        {
            foreach (RingMember disk in domain)
                _domains[disk.StorageId] = domain.First().StorageId;
        }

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

    /// <summary>
    /// True if shards on these disks can still be read after one more failure. That is the loss of a host if the ring survives
    /// one, else of a node, else of a disk. A ring without parity promises nothing.
    /// </summary>
    public bool SurvivesFailure(ReadOnlySpan<uint> disks, int dataShards)
    {
        Span<uint> domains = stackalloc uint[disks.Length];
        int lost = 0;
        for (int i = 0; i < disks.Length && _parity > 0; i++)
            lost = Math.Max(lost, domains[..i].Count(domains[i] = DomainOf(disks[i])) + 1);
        return disks.Length - lost >= dataShards;
    }

    /// <summary>The first candidates of which one such failure takes no more than the parity.</summary>
    public IEnumerable<uint> WithinParity(IEnumerable<uint> candidates)
    {
        Dictionary<uint, int> taken = [];
        foreach (uint disk in candidates)
        {
            if (++CollectionsMarshal.GetValueRefOrAddDefault(taken, DomainOf(disk), out _) <= Math.Max(_parity, 1))
                yield return disk;
        }
    }

    /// <summary>True if these disks can take an upload with all its parity that <see cref="SurvivesFailure"/>.</summary>
    public bool AllowsUpload(IEnumerable<uint> disks) => WithinParity(disks).Skip(_parity).Any();

    /// <summary>True if an object that is not crowded can be read without these disks.</summary>
    public bool AllowsDownloadWithout(IEnumerable<uint> disks)
        => disks.CountBy(DomainOf).Sum(domain => Math.Min(domain.Value, PerHost ?? PerNode ?? 1)) <= _parity;

    private uint DomainOf(uint disk) => _domains.GetValueOrDefault(disk, disk);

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
