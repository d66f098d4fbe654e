using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

public sealed class SpaceBudgetSpecs
{
    private const long GiB = 1L << 30;

    [Fact]
    public void Uses_should_give_way_in_their_order_and_leave_room_to_compact()
    {
        for (int seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            long total = 1L << random.Next(24, 50), metadata = random.NextInt64(Math.Min(total / 4, 2 * GiB));
            long? reserve = seed % 2 == 0 ? null : random.NextInt64(total / 2);
            var space = new DiskSpace(total, 0) { MetadataBytes = metadata, ReserveBytes = reserve };

            long[] floors = [.. Enum.GetValues<SpaceUse>().Select(new SpaceBudget(space).Floor)];

            Assert.Equal(floors.OrderDescending(), floors);
            Assert.True(new SpaceBudget(space with { FreeBytes = floors[^1] }).AllowsCompaction(metadata), $"seed {seed}");
        }
    }

    [Fact]
    public void Large_disk_with_40_GiB_free_should_take_shards()
        => Assert.Equal(30 * GiB, new SpaceBudget(new DiskSpace(1024 * GiB, 40 * GiB)).Room(SpaceUse.Shards));

    [Fact]
    public void Last_inodes_should_be_left_to_the_metadata()
    {
        var budget = new SpaceBudget(new DiskSpace(GiB, GiB) { FreeInodes = 40 });

        Assert.Equal((SpaceShortage.Inodes, 0), (budget.Shortage(SpaceUse.Shards), budget.Room(SpaceUse.Shards)));
        Assert.True(budget.Allows(SpaceUse.Metadata));
    }

    [Fact]
    public void State_should_count_once_on_each_file_system_that_has_a_copy_of_it()
    {
        var ledger = new SpaceLedger(new MemoryDisk(capacityBytes: 10_000), new DiskReserve(2, IsPercent: true));
        DiskSpace own = ledger.Measure("/"), other = own with { FileSystemId = 7 };
        ledger.Set("state", new SpaceClaim(ClaimKind.State, other, 1000));
        ledger.Set("index", new SpaceClaim(ClaimKind.Index, own, 60));
        Assert.Equal(200 + 60, Floor());

        ledger.Set("journal", new SpaceClaim(ClaimKind.Copy, own, 10));
        ledger.Set("copy", new SpaceClaim(ClaimKind.Copy, own, 0));
        Assert.Equal(200 + 60 + 10 + 2000, Floor());

        ledger.Remove("state");
        Assert.Equal(200 + 60 + 10, Floor());

        long Floor() => new SpaceBudget(ledger.Measure("/")).Floor(SpaceUse.Shards);
    }
}
