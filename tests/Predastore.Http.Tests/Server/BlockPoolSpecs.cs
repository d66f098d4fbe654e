using System.Buffers;
using Predastore.Http.Server;

namespace Predastore.Http.Tests.Server;

public sealed class BlockPoolSpecs
{
    [Fact]
    public void Block_should_be_used_again_and_never_by_two_at_once()
    {
        using var pool = new BlockPool();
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
        using var pool = new BlockPool();
        IMemoryOwner<byte>[] blocks = [.. Enumerable.Range(0, 2 * BlockPool.KeptMax).Select(_ => pool.Rent())];
        foreach (IMemoryOwner<byte> block in blocks)
            block.Dispose();
        Assert.Equal(BlockPool.KeptMax, pool.Kept);
    }

    [Fact]
    public void Larger_block_than_there_is_should_be_refused()
    {
        using var pool = new BlockPool();
        Assert.Throws<ArgumentOutOfRangeException>(() => pool.Rent(BlockPool.BlockBytes + 1));
    }
}
