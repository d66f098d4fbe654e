using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

/// <summary>Disks 1 and 2 are in the ring, and disk 3 is being drained.</summary>
public sealed class LowSpaceSpecs
{
    [Theory]
    [InlineData(2, 149, true)]
    [InlineData(2, 150, false)]
    [InlineData(3, 10, false)]
    public void Disk_of_another_node_should_count_below_15_percent(uint disk, ulong freePerMille, bool expected)
        => Assert.Equal(expected, LowSpace.IsInRing(View(disk, freePerMille), []));

    [Theory]
    [InlineData(2, 900, true, true)]
    [InlineData(2, 100, false, false)]
    [InlineData(3, 900, true, false)]
    public void Own_disk_should_count_by_its_current_state(uint disk, ulong registeredPerMille, bool isLow, bool expected)
    {
        var options = new SegmentStoreOptions("/d", Guid.Empty, disk, Guid.Empty);
        var memory = new MemoryDisk(capacityBytes: 100 << 20) { ReserveBytes = isLow ? 95 << 20 : null };
        using var store = SegmentStore.Open(memory, new MemoryKvFactory(), options);

        Assert.Equal(expected, LowSpace.IsInRing(View(disk, registeredPerMille), [(disk, store)]));
    }

    private static ClusterView View(uint disk, ulong freePerMille) => new(
        Guid.Empty, 1, new(1, 1), new([new(1, 1, "a", "", 1), new(2, 2, "b", "", 1)]),
        new Dictionary<uint, StorageRow>
        {
            [1] = new() { Id = 1 },
            [disk] = new() { Id = disk, Space = new() { BytesTotal = 1000, BytesFree = freePerMille } },
        });
}
