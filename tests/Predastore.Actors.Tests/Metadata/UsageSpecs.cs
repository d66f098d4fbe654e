using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The usage rows against a count by listings.</summary>
public sealed class UsageSpecs : BenchSpecs
{
    private static readonly Command Raise = new() { RaiseLevel = new RaiseLevel { Level = 2 } };

    [Theory]
    [MemberData(nameof(ReplaySpecs.Seeds), MemberType = typeof(ReplaySpecs))]
    public void Count_between_writes_should_be_exact_and_the_same_in_any_batches(int seed)
    {
        var random = new Random(seed);
        _bench.RaiseTo(seed % 2 == 0 ? Feature.LeanRows : 2);
        RandomLog.Run(_bench, random, 400);

        // Steps of the count take the place of reports, so all positions stay.
        MetadataEntry[] log = [.. _bench.Log.Select(entry => entry.Index > 100 && Command.Parser.ParseFrom(entry.Data.Span).ReportSession is not null
            ? entry with { Data = Step((uint)random.Next(1, 4)).ToByteArray() }
            : entry)];
        using MetadataStore single = Bench.Open(new MemoryKvFactory(), "/single"), batched = Bench.Open(new MemoryKvFactory(), "/batched");
        foreach (MetadataEntry entry in log)
            single.Apply([entry]);
        foreach (MetadataEntry[] batch in log.Chunk(7 + seed))
            batched.Apply(batch);

        Assert.Equal(GoldenLog.HashOf(single), GoldenLog.HashOf(batched));
        FinishAndCheck(single);
    }

    [Fact]
    public void Sole_version_should_be_counted_once_if_it_is_written_at_the_mark()
    {
        BucketRow bucket = _bench.Bucket();
        foreach (string key in (string[])["a", "b", "c", "d"])
            _bench.Put(bucket, key);
        _bench.RaiseTo(Feature.LeanRows);
        _bench.Put(bucket, "c");

        // The mark is at the position of b, and later at the sole version of c.
        _bench.Execute(Step(1));
        _bench.Put(bucket, "b");
        _bench.Execute(Step(1));
        _bench.Delete("b", "c");

        FinishAndCheck(_bench.Store);
    }

    [Fact]
    public void Version_without_a_bucket_should_not_stop_the_count_of_a_diverged_replica()
    {
        _bench.RaiseTo(2);
        _bench.Put(_bench.Bucket(), "k");
        IOrderedKv database = new MemoryKvFactory().Open("/diverged", new OrderedKvOptions(WriteAheadLog: false));
        using var store = new MetadataStore(database);
        var stray = new VersionRow { BucketId = 99, Key = "stray", Position = new Position { Index = 1 } };
        database.Write(new KvBatch().Put(KeySchema.VersionAt(stray), stray.ToByteArray()), sync: false);

        store.Apply(_bench.Log);

        FinishAndCheck(store);
    }

    [Theory]
    [MemberData(nameof(GoldenLogSpecs.Logs), MemberType = typeof(GoldenLogSpecs))]
    public void Rows_of_a_released_program_should_be_counted_after_the_upgrade(string name)
    {
        using MetadataStore store = Bench.Open(new MemoryKvFactory(), "/state");
        store.Apply([.. GoldenLog.Read(Path.Combine(AppContext.BaseDirectory, "golden", name)).Entries]);
        bool hasUsage = store.Answer(new Query { GetCluster = new GetCluster() }).Cluster.FeatureLevel >= 2;
        Assert.Equal(hasUsage ? ResultCode.ResultOk : ResultCode.ResultUnsupported, Execute(store, Step(1)).Code);
        Execute(store, Raise);
        FinishAndCheck(store);
    }

    private static Command Step(uint rows)
    {
        var step = new Command { CountUsage = new CountUsage { Limit = rows } };
        step.FeatureLevel = CommandLevel.Of(step);
        return step;
    }

    private static CommandResult Execute(MetadataStore store, Command command) => store.Apply([new MetadataEntry(store.AppliedIndex + 1, 1, command.ToByteArray())])[0];

    private static void FinishAndCheck(MetadataStore store)
    {
        UsagePage page;
        while ((page = store.Answer(new Query { ListUsage = new ListUsage() }).Usage).Counting)
            Assert.Equal(ResultCode.ResultOk, Execute(store, Step(5)).Code);
        page.Buckets.AddRange(new Query { ListUsage = new() }.Pages(store.Answer).Skip(1).SelectMany(more => more!.Usage.Buckets));
        BucketRow[] buckets = [.. new Query { ListBuckets = new() { Brief = true } }.Pages(store.Answer).SelectMany(one => one!.Buckets)];
        Assert.Equal(buckets.Select(bucket => bucket.Name), page.Buckets.Select(row => row.Bucket));

        // An account gets its row with the first thing that it stores.
        IEnumerable<BucketRow> used = buckets.Where((_, at) => !page.Buckets[at].Used.Equals(new Usage()));
        Assert.Empty(used.Select(bucket => bucket.Owner).Except(page.Accounts.Select(row => row.Account)));
        Assert.All(page.Buckets, row => Assert.Equal(Listed(store, [row]), row.Used));
        Assert.All(page.Accounts, row => Assert.Equal(Listed(store, [.. page.Buckets.Where(bucket => bucket.Account == row.Account)]), row.Used));
    }

    private static Usage Listed(MetadataStore store, UsageRow[] buckets)
    {
        var used = new Usage();
        foreach (string bucket in buckets.Select(row => row.Bucket))
        {
            foreach (ListEntry entry in store.Answer(new Query { ListVersions = new ListVersions { Bucket = bucket, AllVersions = true, Limit = 1000 } }).Entries)
            {
                used.Bytes += (long)entry.Version.Size;
                _ = entry.Version.DeleteMarker ? used.DeleteMarkers++ : used.Objects++;
            }

            foreach (ListEntry entry in store.Answer(new Query { ListUploads = new ListUploads { Bucket = bucket, Limit = 1000 } }).Entries)
            {
                var parts = new ListParts { Bucket = bucket, Key = entry.Upload.Key, UploadId = entry.Upload.UploadId, Limit = 1000 };
                used.Uploads++;
                used.UploadBytes += store.Answer(new Query { ListParts = parts }).Parts.Sum(part => (long)part.Row.Size);
            }
        }

        return used;
    }
}
