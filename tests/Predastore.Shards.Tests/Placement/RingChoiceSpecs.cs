using CsCheck;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Placement;
using Predastore.Testing;

namespace Predastore.Shards.Tests.Placement;

public sealed class RingChoiceSpecs
{
    [Fact]
    public void Walk_that_stops_early_should_choose_as_a_ranking_of_all_disks_does()
    {
        Gen.Select(
            Gen.Select(Gen.Int[0, 2], Gen.Int[0, 3], Gen.Int[0, 1]).Array[1, 14], Gen.Byte.Array[32], Gen.Int[0, 15], Gen.Int)
            .Seeded().Sample((places, hash, count, away) =>
            {
                var ring = new Ring(
                    places.Select((at, i) => new RingMember((uint)i + 1, (uint)at.Item3, $"h{at.Item2}", $"z{at.Item1}", 0.05)));
                bool Usable(uint id) => ((away >> (int)id) & (away >> (int)id >> 15) & 1) == 0;
                List<RingMember> left = [.. ring.Walk(new ObjectHash(hash)).Where(disk => Usable(disk.StorageId))], ranked = [];
                while (left.Count > 0 && ranked.Count < count)
                {
                    ranked.Add(left.MinBy(one => (
                        ranked.Count(other => other.Zone == one.Zone),
                        ranked.Count(other => (other.Zone, other.Host) == (one.Zone, one.Host)),
                        ranked.Count(other => (other.Zone, other.Host, other.Node) == (one.Zone, one.Host, one.Node)))));
                    left.Remove(ranked[^1]);
                }

                Assert.Equal(ranked.Select(disk => disk.StorageId), ring.Place(new ObjectHash(hash), count, Usable));
            }, iter: 500);
    }

    [Theory]
    [InlineData(500, 440, 560)]
    [InlineData(250, 5, 150)]
    public void Fuller_disk_should_get_fewer_shards_but_hosts_should_stay_apart(long free, int least, int most)
    {
        var ring = new Ring(Enumerable.Range(1, 4).Select(id => new RingMember((uint)id, (uint)id, id <= 2 ? "a" : "b", "", 1)));
        var balance = new SpaceBalance(ring.Nodes.Keys.ToDictionary(id => id, id => new DiskSpace(1000, id == 1 ? free : 500)));
        IReadOnlyList<uint>[] placed = [.. Enumerable.Range(1, 1000).Select(i => ObjectHash.Compute(Guid.Empty, (ulong)i))
            .Select(hash => ring.Place(hash, 2, avoided: balance.AvoidedBy(hash)))];

        Assert.InRange(placed.Count(disks => disks.Contains(1u)), least, most);
        Assert.All(placed, disks => Assert.Single(disks, id => id <= 2));
    }
}
