using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

/// <summary>Three disks of 1,000 bytes with 2+1 shards.</summary>
public sealed class SpaceStatusSpecs : ThreeNodeStatus
{
    public SpaceStatusSpecs()
    {
        for (uint id = 1; id <= 3; id++)
            Surveys[id] = new() { Directories = { new DirectoryReport { StorageId = id, BytesTotal = 1000, BytesFree = 900 } } };
    }

    [Theory]
    [InlineData(900, 900, 900, 1800)]
    [InlineData(100, 900, 900, 1000)]
    [InlineData(900, 300, 100, 400)]
    [InlineData(0, 0, 900, 0)]
    public void Usable_space_should_count_fewer_data_shards_once_disks_are_full(long first, long second, long third, long usable)
    {
        (Disk(1).BytesFree, Disk(2).BytesFree, Disk(3).BytesFree) = (first, second, third);
        Assert.InRange(Make().Space!.UsableBytes, usable * 98 / 100, usable);
    }

    [Fact]
    public void Shared_file_system_should_count_once()
    {
        foreach (uint id in Surveys.Keys)
            (Disk(id).FileSystem, Disk(id).BytesLive, Disk(id).BytesReserved) = ("root", 20, 300);

        SpaceStatus space = Make().Space!;

        Assert.Equal([1u, 2u, 3u], Assert.Single(space.FileSystems).Disks);
        Assert.Equal(new SpaceBytes(1000, 60, 0, 0, 0, 40, 300, 600, 0, 0, 0), space.Bytes);
        Assert.InRange(space.UsableBytes, 392, 400);
        Assert.True(space.Complete);
    }

    [Fact]
    public void Old_nodes_should_count_with_their_fixed_reserve_and_failed_disks_not_at_all()
    {
        Surveys.Clear();
        Assert.Equal((false, 150L), (Make().Space!.Complete, Make().Space!.Bytes.Reserve));
        Reports[3].Storages[0].Failure = "I/O error";
        Assert.InRange(Make().Space!.UsableBytes, 835, 850);
    }

    [Fact]
    public void Full_disk_warning_should_name_the_cause()
    {
        (Reports[1].Storages[0].Space, Disk(1).BytesFree) = ("full", 0);
        Warns("other files take 1000 B of 1000 B.");
        Reports[1].Storages[0].BytesLive = Disk(1).BytesLive = 900;
        Warns("objects take 900 B of");
        Surveys[1].Garbage = new() { Disks = { [1] = new DiskGarbage { Shards = 10, Bytes = 300 } } };
        Warns("objects take 600 B and uncollected garbage takes 300 B of");
        Rows!.Counters = new() { Bytes = 1200, Rewind = new() { Bytes = 900 } };
        Warns("rewind history takes 450 B and uncollected");
        Rows.Counters = new() { Bytes = 9000, SavedBytes = 7800, Rewind = new() { Bytes = 8600, SavedBytes = 7800 } };
        Warns("rewind history takes 400 B and uncollected");
        Disk(1).LacksInodes = true;
        Warns("its file system has run out of inodes.");

        void Warns(string cause)
            => Assert.Contains($"Disk 1 is full: {cause}", string.Concat(Make().Warnings), StringComparison.Ordinal);
    }

    private DirectoryReport Disk(uint id) => Surveys[id].Directories[0];
}
