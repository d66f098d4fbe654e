using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

/// <summary>An index that opens without an error and lacks rows costs no shard. Nor do other wrong files beside it.</summary>
public sealed class OutdatedIndexSpecs
{
    private const int Bytes = 3000;

    private readonly MemoryDisk _disk = new();
    private readonly MemoryKvFactory _kv = new();
    private SegmentStoreOptions _options = Tiny("/d") with { MayStoreTotals = () => true, PunchBytesMin = 1 << 20 };

    [Theory]
    [InlineData(20, false, false)]
    [InlineData(600, false, true)]
    [InlineData(1, true, true)]
    public async Task Older_index_should_cost_no_newer_shard(int newer, bool recordsSequence, bool isRebuilt)
    {
        _options = _options with { MayRecordSequence = () => recordsSequence };
        await PutAsync(0, 3);
        KvBatch older = Rows();
        await PutAsync(3, newer);
        Assert.Equal(recordsSequence, _disk.Exists("/d/index.sequence"));

        SetIndex(older);

        AssertReadable(Enumerable.Range(0, 3 + newer), isRebuilt);
    }

    [Fact]
    public async Task Index_from_before_a_compaction_should_not_delete_the_moved_shards()
    {
        await PutAsync(0, 4);
        KvBatch older = Rows();
        using (SegmentStore store = Open())
        {
            store.Delete(Key(0));
            store.Delete(Key(1));
            Assert.True(store.CompactStep(1 << 20).CopiedBytes > 0);
        }

        SetIndex(older);

        AssertReadable([2, 3], isRebuilt: true);
    }

    [Fact]
    public async Task Index_that_has_lost_a_table_should_be_rebuilt()
    {
        await PutAsync(0, 4);
        KvBatch rows = Rows();

        SetIndex(rows.Delete(rows.Operations.First(row => row.Key[0] == IndexRow.ShardPrefix).Key));

        AssertReadable([0, 1, 2, 3], isRebuilt: true);
    }

    [Fact]
    public async Task Deleted_and_torn_shards_should_not_come_back()
    {
        using (SegmentStore store = Open())
        {
            await store.PutAsync(Key(0), Content(0, Bytes));
            store.Delete(Key(0));
        }

        KvBatch older = Rows();
        await PutAsync(1, 1);
        _disk.Overwrite("/d/segments/00000002.segment", 1024, new byte[512]);
        SetIndex(older);

        Assert.Equal(0, Open().Shards);
    }

    [Fact]
    public async Task Foreign_file_among_the_segments_should_be_left_alone()
    {
        await PutAsync(0, 1);
        _disk.ReplaceFile("/d/segments/notes.txt", "mine"u8);

        AssertReadable([0], isRebuilt: false);
        Assert.True(_disk.Exists("/d/segments/notes.txt"));
    }

    [Fact]
    public async Task Segments_should_identify_a_disk_with_any_flipped_bit_in_its_identity_file()
    {
        await PutAsync(0, 1);
        var identity = new DiskIdentity(Cluster, IdentityKind.Storage, 7, Uuid, 0, 0);
        for (int bit = 0; bit < IdentityFile.Bytes * 8; bit++)
        {
            IdentityFile.Write(_disk, "/d", identity with { Boots = 9 });
            _disk.FlipBit("/d/identity", bit);
            Assert.Equal(identity, StorageIdentity.TryRead(_disk, "/d"));
        }
    }

    [Fact]
    public async Task Sequence_file_should_keep_its_format()
    {
        _options = _options with { MayRecordSequence = () => true };
        await PutAsync(0, 3);

        Assert.Equal(Golden.Bytes("level-4/index.sequence"), _disk.ReadFile("/d/index.sequence", 100));
    }

    private SegmentStore Open() => SegmentStore.Open(_disk, _kv, _options);

    private async Task PutAsync(int first, int count)
    {
        using SegmentStore store = Open();
        store.CompactStep(1);
        foreach (int key in Enumerable.Range(first, count))
            await store.PutAsync(Key(key), Content(key, Bytes));
    }

    private void AssertReadable(IEnumerable<int> keys, bool isRebuilt)
    {
        if (isRebuilt)
        {
            Assert.Throws<IndexLostException>(Open);
            SegmentStore.RebuildIndex(_disk, _kv, _options);
        }

        Open().Dispose();
        using SegmentStore store = Open();
        Assert.All(keys, key => Assert.Equal(Content(key, Bytes), store.Read(Key(key))));
        AssertTotals(store);
    }

    private KvBatch Rows()
    {
        var rows = new KvBatch();
        using IOrderedKv index = _kv.Open("/d/index", new OrderedKvOptions());
        using IKvView view = index.View();
        using IKvCursor at = view.Cursor();
        for (at.Seek([0]); at.Valid; at.Next())
            rows.Put(at.Key, at.Value);
        return rows;
    }

    private void SetIndex(KvBatch rows)
    {
        _kv.Delete("/d/index");
        using IOrderedKv index = _kv.Open("/d/index", new OrderedKvOptions());
        index.Write(rows, sync: true);
    }
}
