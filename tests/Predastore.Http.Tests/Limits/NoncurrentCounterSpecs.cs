using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Limits;

/// <summary>The count of noncurrent versions.</summary>
public sealed class NoncurrentCounterSpecs
{
    [Fact]
    public async Task Pages_should_be_bounded_and_add_up_to_the_versions_that_are_not_current()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        var counter = new NoncurrentCounter(door.Gate.Store, rowsPerQuery: 1);
        await Assert.ThrowsAsync<AdminException>(() => counter.CountAsync(new("one"), default));
        await door.Call("PUT", "/one").SendAsync();
        await door.Call("PUT", "/one/a", new byte[1000]).SendAsync();
        Assert.Equal(new NoncurrentPage(0, 0, 0, null), await counter.CountAsync(new("one"), default));

        byte[] enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"u8.ToArray();
        await (door.Call("PUT", "/one", enabled) with { Query = ["versioning"] }).SendAsync();
        await door.Call("DELETE", "/one/a").SendAsync();
        await door.Call("DELETE", "/one/a").SendAsync();
        for (int i = 0; i < 9; i++)
            await door.Call("PUT", "/one/b", new byte[10]).SendAsync();

        NoncurrentPage first = await counter.CountAsync(new("one"), default);
        Assert.Equal((1060L, 7L, 10L), (first.Bytes, first.Versions, first.Scanned));
        Assert.Equal(new NoncurrentPage(20, 2, 2, null), await counter.CountAsync(new("one", first.Next), default));
    }
}
