using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;
using RingMember = Predastore.Shards.Placement.RingMember;

namespace Predastore.Actors.Tests.Objects;

/// <summary>The disks are numbered host by host, and the first ones are slow.</summary>
public sealed class SlowDiskBypassSpecs
{
    private static readonly ObjectHash[] Hashes =
        [.. Enumerable.Range(1, 20).Select(write => ObjectHash.Compute(Guid.Empty, (ulong)write))];

    [Theory]
    [InlineData(3, 1, 2, 1, 1, false, 1, true)]
    [InlineData(3, 1, 2, 1, 1, true, 1, false)]
    [InlineData(4, 1, 2, 1, 1, false, 2, false)]
    [InlineData(1, 4, 2, 2, 1, false, 1, true)]
    [InlineData(3, 4, 4, 2, 4, false, 2, true)]
    public void Plan_should_avoid_slow_disks_and_keep_all_parity(
        int hosts, int disksPerHost, int k, int m, int slow, bool small, int dataShards, bool rewritten)
    {
        ClusterView cluster = Cluster(hosts, disksPerHost, k, m);
        Assert.All(Hashes.Select(hash => SlowDiskBypass.Plan(cluster, hash, _ => true, Tries(slow), small)), plan =>
        {
            Assert.DoesNotContain(plan.Placement, id => id <= slow);
            Assert.Equal((new Geometry(dataShards, m), rewritten), (plan.Geometry, plan.Narrow));
            Assert.Contains(plan.Spares(), id => id <= slow);
        });
    }

    [Theory]
    [InlineData(1, 4, 2, 2, 2, false)] // Too few disks for the parity.
    [InlineData(3, 2, 2, 1, 4, false)] // All shards would be on one host.
    [InlineData(2, 2, 2, 1, 2, true)] // Both copies would be on one host, which this ring allows.
    [InlineData(3, 4, 4, 2, 4, true)] // Two of the three copies would be on one host.
    [InlineData(5, 2, 3, 3, 4, false)] // The object would survive the loss of one host instead of two.
    public void Plan_should_wait_for_slow_disks_rather_than_lose_redundancy(
        int hosts, int disksPerHost, int k, int m, int slow, bool small)
    {
        ClusterView cluster = Cluster(hosts, disksPerHost, k, m);
        Assert.All(Hashes, hash => Assert.Equal(
            UploadPlan.Make(cluster, hash, _ => true, new HashSet<uint>(), small).Placement,
            SlowDiskBypass.Plan(cluster, hash, _ => true, Tries(slow), small).Placement));
    }

    [Fact]
    public void Retry_should_prefer_a_slow_disk_to_the_one_that_failed()
    {
        UploadTries tries = Tries(slow: 1);
        tries.Avoid([2]);

        UploadPlan plan = SlowDiskBypass.Plan(Cluster(3, 1, 2, 1), ObjectHash.First, _ => true, tries, small: false);

        Assert.Equal([1u, 3u], plan.Placement.Order());
    }

    [Theory]
    [InlineData(15, 1)]
    [InlineData(14, 2)]
    public void Plan_should_take_more_space_only_while_no_disk_is_low(ulong percentFree, int dataShards)
    {
        var disk = new StorageRow { Id = 2, Node = 2, Space = new() { BytesTotal = 100, BytesFree = percentFree } };

        UploadPlan plan = SlowDiskBypass.Plan(Cluster(3, 1, 2, 1, disk), ObjectHash.First, _ => true, Tries(1), small: false);

        Assert.Equal(new Geometry(dataShards, 1), plan.Geometry);
    }

    private static UploadTries Tries(int slow) => new(new UploadLimits { IsSlow = id => id <= slow });

    private static ClusterView Cluster(int hosts, int disksPerHost, int k, int m, params StorageRow[] disks)
    {
        var ring = new Ring(Enumerable.Range(0, hosts * disksPerHost)
            .Select(disk => new RingMember((uint)disk + 1, (uint)(disk / disksPerHost) + 1, $"h{disk / disksPerHost}", "", 1)));
        return new(Guid.Empty, 1, new Geometry(k, m), ring, disks.ToDictionary(row => row.Id)) { FeatureLevel = Feature.Copies };
    }
}
