using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

/// <summary>A store opens from stored totals, and trusts them only while no older program has changed the rows.</summary>
public sealed class SegmentTotalsSpecs
{
    private const string Mark = "/d/segments/00000000.segment";
    private const int Bytes = 900;

    private readonly MemoryDisk _disk = new();
    private readonly MemoryKvFactory _kv = new();
    private bool _may = true;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Store_should_open_without_reading_its_rows(bool crashes)
    {
        SegmentStore store = await OpenWithAsync(40);
        store.Delete(Key(3));
        StoreStats before = store.Stats();
        if (crashes)
            _kv.Crash(new Random(1));
        else
            store.Dispose();
        Change(new KvBatch().Put(IndexRow.Key(Key(99), Guid.Empty), "a row that nobody can read"u8));

        StoreStats after = Open().Stats();

        Assert.Equal((39, before.LiveBytes), (after.Shards, after.LiveBytes));
    }

    [Fact]
    public async Task Nothing_should_be_stored_before_the_cluster_allows_it()
    {
        _may = false;
        (await OpenWithAsync(3)).Dispose();

        Assert.Empty(Totals());
        Assert.False(_disk.Exists(Mark));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rows_that_an_older_program_has_changed_should_be_counted_again(bool markSurvives)
    {
        (await OpenWithAsync(20)).Dispose();
        KvBatch outdated = Totals().Aggregate(new KvBatch(), (batch, row) => batch.Put(row.Key, row.Value));

        // An older program deletes the mark, changes rows, and leaves the totals as they are.
        _disk.DeleteFile(Mark);
        _may = false;
        using (SegmentStore older = Open())
        {
            older.Delete(Key(0));
            if (markSurvives)
                await older.PutAsync(Key(50), Content(50, 2 * Bytes));
        }

        Change(outdated);
        if (markSurvives)
            _disk.Open(Mark, DiskOpenMode.CreateNew).Dispose();
        _may = true;

        for (int start = 0; start < 2; start++)
        {
            using SegmentStore store = Open();
            AssertTotals(store);
            Assert.Equal(markSurvives ? Content(50, 2 * Bytes) : null, store.Read(Key(50)));
        }
    }

    [Fact]
    public async Task Shards_of_a_missing_segment_should_count_as_broken_until_they_are_deleted()
    {
        (await OpenWithAsync(3)).Dispose();
        _disk.DeleteFile("/d/segments/00000001.segment");
        using (SegmentStore store = Open())
        {
            Assert.Equal(3, store.Opened.BrokenShards);
            store.Delete(Key(1));
        }

        Assert.Equal(new OpenReport(2, 2, 0, 0), Open().Opened);
    }

    [Fact]
    public async Task Format_should_stay_as_it_is()
    {
        (await OpenWithAsync(3)).Dispose();

        Assert.Equal(
            Golden.Text("segment-totals.txt"),
            Totals().Select(row => $"{Convert.ToHexString(row.Key)} {Convert.ToHexString(row.Value)}"));
    }

    private SegmentStore Open()
    {
        SegmentStore store = SegmentStore.Open(_disk, _kv, Tiny("/d") with { MayStoreTotals = () => _may });
        store.CompactStep(1);
        return store;
    }

    private async Task<SegmentStore> OpenWithAsync(int shards)
    {
        SegmentStore store = Open();
        for (int key = 0; key < shards; key++)
            await store.PutAsync(Key(key), Content(key, Bytes));
        return store;
    }

    private void Change(KvBatch batch)
    {
        using IOrderedKv index = _kv.Open("/d/index", new OrderedKvOptions());
        index.Write(batch, sync: true);
    }

    private List<(byte[] Key, byte[] Value)> Totals()
    {
        using IOrderedKv index = _kv.Open("/d/index", new OrderedKvOptions());
        using IKvView view = index.View();
        using IKvCursor at = view.Cursor();
        List<(byte[], byte[])> rows = [];
        for (at.Seek([IndexRow.UsePrefix]); at.Valid; at.Next())
            rows.Add((at.Key.ToArray(), at.Value.ToArray()));
        return rows;
    }
}
