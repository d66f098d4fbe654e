using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Level 6 stores fewer rows for an object. No client can tell.</summary>
public sealed class LeanRowsSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Unversioned_object_should_have_one_row_until_its_key_gets_another_version()
    {
        BucketRow bucket = _bench.Bucket();
        _bench.Put(bucket, "old");
        _bench.Put(bucket, "replaced");
        _bench.RaiseTo(Feature.LeanRows);
        _bench.Put(bucket, "replaced");
        _bench.Put(bucket, "deleted");
        _bench.Delete("b", "deleted");
        VersionRow first = _bench.Put(bucket, "new").Version;
        Assert.Equal((3, 1), (RowsIn(KeySchema.VersionTable), RowsIn(KeySchema.NullVersionTable)));
        Assert.Equal((0, 1), (RowsIn(KeySchema.StorageUseTable), RowsIn(KeySchema.StorageUsesTable)));

        _bench.Versions("b", Versioning.Enabled);
        _bench.Put(bucket, "new", "second");

        Assert.Equal((4, 2), (RowsIn(KeySchema.VersionTable), RowsIn(KeySchema.NullVersionTable)));
        Assert.Equal("second", _bench.Get("b", "new").Version.Etag);
        Assert.Equal(first.Position, _bench.Get("b", "new", "null").Version.Position);
        RowCensus.Check(_bench.Store, "after versioning began");
        _bench.WriteGoldenLog("lean-rows");
    }

    [Theory]
    [MemberData(nameof(ReplaySpecs.Seeds), MemberType = typeof(ReplaySpecs))]
    public void Level_that_is_raised_within_a_batch_should_change_no_result_and_no_listing(int seed)
    {
        _bench.RaiseTo(Feature.LeanRows - 1);
        RandomLog.Run(_bench, new Random(seed), 12 * seed);

        // The raise takes the place of a report, so all positions stay.
        int at = _bench.Log.FindIndex(entry => Command.Parser.ParseFrom(entry.Data.Span).CreateBucket?.Name == "c") + 1;
        at = _bench.Log.FindIndex(at, entry => Command.Parser.ParseFrom(entry.Data.Span).ReportSession is not null);
        var raise = new Command { FeatureLevel = Feature.LeanRows, RaiseLevel = new() { Level = Feature.LeanRows, Origin = 7 } };
        List<MetadataEntry> log = [.. _bench.Log];
        if (at > 0)
            log[at] = log[at] with { Data = raise.ToByteArray() };
        using MetadataStore single = Bench.Open(new MemoryKvFactory(), "/single");
        using MetadataStore staged = Bench.Open(new MemoryKvFactory(), "/staged");
        log.ForEach(entry => single.Apply([entry]));
        new RandomStages(staged, new Random(seed)).Apply(log);

        Assert.Equal(GoldenLog.HashOf(single), GoldenLog.HashOf(staged));
        RowCensus.Check(single, $"seed {seed}");
        foreach (string bucket in (string[])["b", "c"])
            Assert.Equal(Versions(_bench.Store, bucket, 1000), Versions(single, bucket, 1));
    }

    [Fact]
    public void Listing_of_versions_should_continue_after_a_sole_version()
    {
        _bench.RaiseTo(Feature.LeanRows);
        BucketRow bucket = _bench.Bucket();
        Array.ForEach(["a", "a\0", "b"], key => _bench.Put(bucket, key));

        Assert.Equal(["a", "a\0", "b"], Versions(_bench.Store, "b", 1).Select(version => version.Key));
    }

    [Fact]
    public void Salvage_should_move_a_sole_version_to_its_position_if_a_deleted_version_is_back()
    {
        BucketRow bucket = _bench.Bucket();
        VersionRow former = _bench.Put(bucket, "k", "former").Version;
        _bench.RaiseTo(Feature.LeanRows);
        _bench.Put(bucket, "k", "current");
        IOrderedKv database = new MemoryKvFactory().Open("/salvaged", new OrderedKvOptions(WriteAheadLog: false));
        KvBatch rows = new KvBatch().Put(KeySchema.VersionAt(former), new VersionRow(former) { Inline = new() }.ToByteArray());
        using (IKvView view = _bench.Store.View())
        {
            using IKvCursor cursor = view.Cursor();
            for (cursor.Seek([]); cursor.Valid; cursor.Next())
                rows.Put(cursor.Key.ToArray(), cursor.Value.ToArray());
        }

        database.Write(rows, sync: false);

        LostRows.Reconcile(database);

        using var store = new MetadataStore(database);
        Assert.Equal("current", store.Answer(new Query { GetVersion = new() { Bucket = "b", Key = "k" } }).Version.Etag);
        Assert.Equal(["current", "former"], Versions(store, "b", 1000).Select(version => version.Etag));
    }

    private static List<(string Key, string Etag, bool IsNull, bool IsLatest)> Versions(
        MetadataStore store, string bucket, uint limit)
    {
        List<ListEntry> listed = [];
        var query = new ListVersions { Bucket = bucket, AllVersions = true, Limit = limit };
        for (bool isTruncated = true; isTruncated && listed.Count < 1000;)
        {
            QueryResult page = store.Answer(new Query { ListVersions = query });
            listed.AddRange(page.Entries);
            (query.After, query.AfterVersion, isTruncated) = (page.NextAfter, page.NextAfterVersion, page.Truncated);
        }

        return [.. listed.Select(entry => (entry.Version.Key, entry.Version.Etag, entry.Version.IsNull, entry.IsLatest))];
    }

    private int RowsIn(byte table)
    {
        using IKvView view = _bench.Store.View();
        return new MetadataReader(view).Page([table], [], 100).Count;
    }
}
