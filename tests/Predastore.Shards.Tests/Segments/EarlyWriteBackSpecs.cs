using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class EarlyWriteBackSpecs
{
    private const long Step = EarlyWriteBack.StepBytes;

    [Theory]
    [InlineData(7 << 20, 1, 3)]
    [InlineData(600_000, 8, 0)]
    public async Task Only_a_large_shard_should_be_written_back_before_its_commit(int size, int shards, int steps)
    {
        var disk = new ColdDisk(new MemoryDisk());
        using SegmentStore store = SegmentStore.Open(disk, new MemoryKvFactory(), new("/d", Cluster, 7, Uuid));
        byte[] content = Content(1, size);

        for (int shard = 0; shard < shards; shard++)
            store.Commit(await store.WriteAsync(Key(shard), content, piece: 263_680), content);

        Assert.Equal(Enumerable.Range(1, steps).Select(step => step * Step), disk.WriteBacks.Select(range => range.To));
        Assert.All(disk.WriteBacks, range => Assert.InRange(range.To - range.From, Step / 2, Step));
    }
}
