using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Metadata;

public sealed class HotRowsSpecs
{
    private readonly MemoryKvFactory _databases = new();

    [Theory]
    [InlineData(1, 300)]
    [InlineData(2, 1 << 20)]
    public void Old_and_new_views_should_see_what_the_database_sees(int seed, int bytesMax)
    {
        var random = new Random(seed);
        IOrderedKv database = Open();
        using var hot = new HotRowsKv(database, bytesMax);
        List<(IKvView Hot, IKvView Plain)> views = [(hot.View(), database.View())];
        for (int step = 0; step < 20_000; step++)
        {
            byte[] key = KeySchema.Bucket($"b{random.Next(6)}");
            switch (random.Next(8))
            {
                case 0: hot.Write(new KvBatch().Put(key, BitConverter.GetBytes(step)), sync: false); break;
                case 1: hot.Write(new KvBatch().Delete(key), sync: false); break;
                case 2: views = [.. views.TakeLast(3), (hot.View(), database.View())]; break;
                default:
                    (IKvView kept, IKvView plain) = views[random.Next(views.Count)];
                    Assert.Equal(plain.Get(key), kept.Get(key));
                    break;
            }
        }
    }

    [Fact]
    public async Task View_beside_a_writer_should_see_whole_batches()
    {
        using var hot = new HotRowsKv(Open());
        byte[] cold = [KeySchema.VersionTable];
        Task writer = Task.Run(() =>
        {
            for (int i = 0; i < 50_000; i++)
                hot.Write(new KvBatch().Put(KeySchema.Applied, BitConverter.GetBytes(i)).Put(cold, BitConverter.GetBytes(i)), sync: false);
        });
        do
        {
            using IKvView view = hot.View();
            Assert.Equal(view.Get(cold), view.Get(KeySchema.Applied));
        }
        while (!writer.IsCompleted);
        await writer;
    }

    [Fact]
    public void Failed_write_should_not_be_seen()
    {
        using var hot = new HotRowsKv(Open());
        hot.Write(new KvBatch().Put(KeySchema.Applied, [1]), sync: false);
        _databases.Fault = _ => new IOException("the disk is gone");

        Assert.Throws<IOException>(() => hot.Write(new KvBatch().Put(KeySchema.Applied, [2]), sync: false));

        using IKvView view = hot.View();
        Assert.Equal([1], view.Get(KeySchema.Applied));
    }

    // Every write of a client reads one. The database returns a new array each time.
    [Fact]
    public void Fence_should_be_read_from_memory()
    {
        using var hot = new HotRowsKv(Open());
        byte[] fence = KeySchema.Fence(7), cold = [KeySchema.VersionTable];
        hot.Write(new KvBatch().Put(fence, [1]).Put(cold, [1]), sync: false);

        using IKvView view = hot.View();
        Assert.NotSame(view.Get(cold), view.Get(cold));
        Assert.Same(view.Get(fence), view.Get(fence));
    }

    private IOrderedKv Open() => _databases.Open("rows", new OrderedKvOptions(WriteAheadLog: false));
}
