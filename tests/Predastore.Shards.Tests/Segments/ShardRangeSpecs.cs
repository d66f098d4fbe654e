using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class ShardRangeSpecs
{
    private const int Piece = 64 << 10;

    [Theory]
    [InlineData(Piece, 512 << 10)]
    [InlineData(3 << 20, 4 << 20)]
    public async Task Read_ahead_should_grow_with_the_bytes_read_up_to_its_limit(int readBytes, int leadBytes)
    {
        var seek = new TaskCompletionSource();
        var disk = new ColdDisk(new MemoryDisk()) { Seek = _ => seek.Task };
        using SegmentStore store = SegmentStore.Open(disk, new MemoryKvFactory(), new("/d", Cluster, 7, Uuid));
        byte[] content = Content(1, 9 << 20);
        store.Commit(await store.WriteAsync(Key(1), content, piece: content.Length), content);
        using var range = new ShardRange(store.TryOpenRead(Key(1))!, 0, -1) { LeadBytesMax = 4 << 20 };

        ValueTask<int> read = range.ReadAsync(0, new byte[readBytes], default);
        seek.SetResult();

        Assert.InRange(disk.FetchedBytes - await read, leadBytes, leadBytes + ShardRange.AheadBytes);
    }

    [Theory]
    [InlineData(16 << 10, 0, -1, 1)]
    [InlineData(16 << 10, 100, 200, 1)]
    [InlineData(128 << 10, 0, -1, 2)]
    [InlineData(3 << 20, 0, -1, 4)]
    [InlineData(3 << 20, 1 << 20, 5 * Piece, 2)]
    public async Task Cold_range_should_be_fetched_by_the_mebibyte(int size, int start, int length, int requests)
    {
        var disk = new ColdDisk(new MemoryDisk());
        using SegmentStore store = SegmentStore.Open(disk, new MemoryKvFactory(), new("/d", Cluster, 7, Uuid));
        byte[] content = Content(1, size), read = new byte[length < 0 ? size : length];
        store.Commit(await store.WriteAsync(Key(1), content, piece: size), content);

        await ReadAsync();

        Assert.True(content.AsSpan(start, read.Length).SequenceEqual(read));
        Assert.Equal(requests, disk.Requests);
        Assert.InRange(disk.FetchedBytes, read.Length, read.Length + ExtentHeader.Bytes);

        // A range in the page cache costs no further call.
        int hints = disk.Hints;
        await ReadAsync();
        Assert.Equal(hints, disk.Hints);

        async Task ReadAsync()
        {
            using var range = new ShardRange(store.TryOpenRead(Key(1))!, start, length);
            Assert.True(await SeekAsync(() => range.BeginAsync()));
            for (int at = 0; at < read.Length;)
            {
                Memory<byte> piece = read.AsMemory(at, Math.Min(Piece, read.Length - at));
                at += await SeekAsync(() => range.ReadAsync(start + at, piece, default));
            }
        }

        // A miss ends only after the call has returned, so the range always sees it.
        async Task<T> SeekAsync<T>(Func<ValueTask<T>> call)
        {
            var seek = new TaskCompletionSource();
            disk.Seek = _ => seek.Task;
            ValueTask<T> pending = call();
            seek.SetResult();
            return await pending;
        }
    }
}
