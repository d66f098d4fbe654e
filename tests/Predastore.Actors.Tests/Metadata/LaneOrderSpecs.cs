using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

public sealed class LaneOrderSpecs
{
    // Ids that differ only in their first bytes meet at the edges of lanes and partitions.
    [Theory]
    [InlineData(0, 3, 256)]
    [InlineData(7, 500, 256)]
    [InlineData(7, 2000, 1)]
    [InlineData(63, 500, 256)]
    public void Walk_from_any_id_should_give_the_later_rows_of_its_partition_once(int partition, int count, int tails)
    {
        var random = new Random(count);
        byte[][] ids = [.. Enumerable.Range(0, 3 * count).Select(_ => Draw()).DistinctBy(Convert.ToHexString)];
        using IOrderedKv kv = new MemoryKvFactory().Open("/db", new OrderedKvOptions());
        KvBatch rows = ids.Aggregate(new KvBatch(), (batch, id) => batch.Put(KeySchema.Data(id), id));
        kv.Write(rows.Put(KeySchema.Heal(ids[0]), []), sync: false);
        using IKvView view = kv.View();
        byte[][] wanted = [.. ids.Where(id => id[0] >> 2 == partition).OrderBy(KeyOf, StringComparer.Ordinal)];

        Assert.Equal(wanted.Select(KeyOf), LaneOrder.Rows(view, partition, default).Select(KeyOf));
        foreach (byte[] after in wanted.Take(10).Concat(Enumerable.Range(0, 30).Select(_ => Draw())))
        {
            Assert.Equal(
                wanted.Select(KeyOf).Where(key => string.CompareOrdinal(key, KeyOf(after)) > 0),
                LaneOrder.Rows(view, partition, after).Select(KeyOf));
        }

        static string KeyOf(byte[] id) => Convert.ToHexString(LaneOrder.KeyOf(id));

        byte[] Draw() => [(byte)((partition << 2) + random.Next(-4, 8)), (byte)random.Next(256), (byte)random.Next(tails)];
    }

    [Fact]
    public void Rows_that_follow_each_other_should_lie_far_apart_on_the_ring()
    {
        IEnumerable<byte[]> ids = Enumerable.Range(0, 1 << 10).Select(prefix => new[] { (byte)(prefix >> 8), (byte)prefix });

        int[] places = [.. ids.OrderBy(id => Convert.ToHexString(LaneOrder.KeyOf(id)), StringComparer.Ordinal)
            .Select(id => (id[0] << 8) | id[1])];

        Assert.Equal(Enumerable.Range(0, 64).Select(lane => lane * 16), places[..64]);
    }
}
