using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>How much of the metadata disk a restore may use.</summary>
public sealed class RestoreSpaceSpecs
{
    [Fact]
    public void Each_step_should_see_the_space_that_the_one_before_has_left()
    {
        var disk = new MemoryDisk(capacityBytes: 1_000_000);
        disk.CreateDirectory("/replica");
        var space = new MetadataSpace(disk, "/replica", TimeProvider.System);
        var step = new Command { ChangeRewind = new() { Advance = 1 } };
        using IDiskFile file = disk.Open("/replica/f", DiskOpenMode.CreateNew);
        Assert.False(space.Exempts(step), "the smaller disks of other replicas still count");

        file.Write(0, new byte[977_000]);
        Assert.Equal((true, false), (space.Exempts(step), space.HasRoom));
        file.Write(977_000, new byte[10_000]);
        Assert.False(space.Exempts(step));
    }
}
