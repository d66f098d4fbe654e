using Predastore.Actors.Nodes;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

public sealed class DiskFinderSpecs
{
    // Each place says what the path of that storage id holds, and which path that storage id gets. A dash is nothing.
    [Theory]
    [InlineData("123", "123")]
    [InlineData("231", "312")]
    [InlineData("2-3", "213")]
    [InlineData("23-", "312")]
    [InlineData("---", "123")]
    [InlineData("923", "123")]
    [InlineData("223", "-23")]
    [InlineData("33-", "--1")]
    public async Task Storage_id_should_get_its_disk_or_else_the_path_that_is_left(string holds, string gets)
    {
        var disk = new MemoryDisk();
        Guid cluster = Guid.NewGuid();
        uint[] ids = [1, 2, 3];
        foreach (uint id in ids.Where(id => holds[(int)id - 1] != '-'))
            disk.Format($"/d{id}", new(cluster, IdentityKind.Storage, (uint)holds[(int)id - 1] - '0', Guid.NewGuid(), 0, 1));
        var finder = new DiskFinder(disk, cluster, ids.ToDictionary(id => id, id => new DiskPath(id, $"/d{id}")));

        string got = "";
        foreach (uint id in ids)
        {
            Task<DiskPath> claim = finder.ClaimAsync(id, default);
            got += await Record.ExceptionAsync(() => claim) is DiskAbsentException ? "-" : $"{(await claim).Id}";
        }

        Assert.Equal(gets, got);
    }
}
