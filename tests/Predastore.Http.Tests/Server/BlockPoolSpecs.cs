using System.Buffers;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards;

namespace Predastore.Http.Tests.Server;

public sealed class BlockPoolSpecs
{
    [Fact]
    public void Block_should_be_used_again_and_never_by_two_at_once()
    {
        using var pool = new BlockPool(new MachineLimits(256 << 20, 4, null));
        IMemoryOwner<byte> first = pool.Rent(4096);
        Assert.Equal(BlockPool.BlockBytes, first.Memory.Length);
        first.Dispose();
        first.Dispose();
        using IMemoryOwner<byte> second = pool.Rent();
        using IMemoryOwner<byte> third = pool.Rent();
        Assert.Same(first, second);
        Assert.NotSame(second, third);
    }

    [Fact]
    public void Pool_should_keep_no_more_than_its_limit()
    {
        using var pool = new BlockPool(new MachineLimits(256 << 20, 4, null));
        IMemoryOwner<byte>[] blocks = [.. Enumerable.Range(0, 2 * pool.KeptMax).Select(_ => pool.Rent())];
        foreach (IMemoryOwner<byte> block in blocks)
            block.Dispose();
        Assert.Equal(pool.KeptMax, pool.Kept);
    }

    [Theory]
    [InlineData(192, 64, 12, 64)]
    [InlineData(8 << 10, 2, 16, 1024)]
    [InlineData(128 << 10, 32, 256, 4096)]
    public void Pool_and_http2_window_should_grow_with_the_machine(long heapMiB, int cores, int keptMiB, int windowKiB)
    {
        var machine = new MachineLimits(heapMiB << 20, cores, null);
        using var pool = new BlockPool(machine);
        Assert.Equal(keptMiB << 20, pool.KeptMax * BlockPool.BlockBytes);
        Assert.Equal(windowKiB << 10, new S3Limits { Machine = machine }.StreamWindowBytes);
    }

    [Fact]
    public void Larger_block_than_there_is_should_be_refused()
    {
        using var pool = new BlockPool(new MachineLimits(256 << 20, 4, null));
        Assert.Throws<ArgumentOutOfRangeException>(() => pool.Rent(BlockPool.BlockBytes + 1));
    }
}
