using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Shards.Tests;

public sealed class MachineLimitsSpecs
{
    private static readonly MachineLimits Small = new(192 << 20, 2, 1 << 20), Large = new(64L << 30, 64, 1 << 20);

    [Fact]
    public void Peers_should_share_the_memory_and_the_open_files()
    {
        Assert.Equal([2048, 819, 32], [Large.ShardsPerPeer(2), Large.ShardsPerPeer(10), Small.ShardsPerPeer(2)]);
        MachineLimits few = Large with { OpenFiles = 4096 };
        Assert.InRange(few.SentShards + few.ReceivedShards, 1024, 2048);
    }

    [Fact]
    public void Buffers_should_fit_a_limit_of_virtual_memory()
    {
        Assert.Equal(64L << 30, MachineLimits.Of(64L << 30, 2, new()).HeapBytes);
        Assert.Equal(2L << 30, MachineLimits.Of(64L << 30, 2, new(AddressSpaceBytes: 8L << 30)).HeapBytes);
        Assert.Equal(1L << 30, MachineLimits.Of(64L << 30, 2, new(AddressSpaceBytes: 8L << 30, DataBytes: 4L << 30)).HeapBytes);
    }

    [Fact]
    public void Downloads_should_grow_with_the_memory_and_respect_the_open_files()
    {
        Assert.Equal([8, 2, 4, 2, 16], Of(Small));
        Assert.Equal([2044, 681, 511, 127, 8192], Of(Large));
        Assert.Equal(64, (Large with { OpenFiles = 1024 }).DownloadStreams);

        static int[] Of(MachineLimits one)
            => [one.DownloadPieces, one.DownloadPrefetches, one.DownloadBeginnings, one.DownloadSlices, one.DownloadStreams];
    }

    [Fact]
    public void Databases_of_twelve_disks_should_shrink_only_in_a_small_container()
    {
        var full = new OrderedKvOptions();
        OrderedKvOptions small = KvBudget.Fit(full, Small.DatabaseBytes / 14);

        Assert.InRange(14 * (small.BlockCacheBytes + small.MemtableBytes), 1, 24 << 20);
        Assert.Equal(full, KvBudget.Fit(full, Large.DatabaseBytes / 14));
    }

    [Fact]
    public void Pool_should_stay_bounded_and_keep_the_length_that_is_in_use()
    {
        var (pool, random) = (new TransferArrays(2 << 20), new Random(1));
        for (int round = 0; round < 500; round++)
        {
            int bytes = random.Next(1 << random.Next(21));
            byte[] array = pool.Rent(bytes);
            Assert.InRange(array.Length, bytes, Math.Max(4096, bytes * 5 / 4));
            pool.Return(array);
            Assert.InRange(pool.KeptBytes, array.Length, 2 << 20);
            Assert.Same(array, pool.Rent(bytes));
            pool.Return(array);
        }
    }
}
