using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.RewindInterop;

/// <summary>A state with history whose rows are missing or outdated, as after the loss of a block or a table file.</summary>
public sealed class SalvagedHistorySpecs : BenchSpecs
{
    // All rows after each step of the scenario.
    private readonly List<Dictionary<ByteString, byte[]>> _states = [];

    public SalvagedHistorySpecs()
    {
        var rewind = new RewindDriver(_bench.Execute, _bench.Ask);
        for (uint level = 2; level <= Feature.Rewind; level++)
            rewind.Must(new Command { RaiseLevel = new() { Level = level, Origin = level == Feature.Stamps ? 1u : 0 } });
        rewind.Enable();
        Array.ForEach(["live", "gone"], name => _bench.Put(_bench.Bucket(name), "key"));
        var retag = new UpdateVersion { Bucket = "live", Key = "key", SetTags = true, Tags = { RulePair.Tag("new") } };
        Action[] steps =
        [
            () => rewind.DeleteBucket("live"),
            () => rewind.Undelete("live"),
            () => rewind.Purge("live"),
            () => rewind.Must(new Command { UpdateVersion = retag }),
            () => rewind.DeleteBucket("gone"),
        ];
        foreach (Action step in steps)
        {
            _bench.NowMs += 1000;
            step();
            using IKvView view = _bench.Store.View();
            using IKvCursor cursor = view.Cursor();
            _states.Add([]);
            for (cursor.Seek([]); cursor.Valid; cursor.Next())
                _states[^1][ByteString.CopyFrom(cursor.Key)] = cursor.Value.ToArray();
        }
    }

    [Fact]
    public void Sound_state_should_not_change()
    {
        using MetadataStore store = Salvage(_states[^1], out List<string> losses);
        using IKvView before = _bench.Store.View(), after = store.View();

        Assert.Empty(losses);
        Assert.Equal(MetadataStore.Hash(before), MetadataStore.Hash(after));
    }

    [Theory]
    [InlineData(KeySchema.PastLogTable, "^$", true)]
    [InlineData(KeySchema.BucketIdTable, "^$", true)]
    [InlineData(KeySchema.RewindTable, "lock of the bucket gone are lost", true)]
    [InlineData(KeySchema.PastTable, "history has lost 2 versions", false)]
    [InlineData(KeySchema.DataTable, "history has lost 2 versions", false)]
    public void Deleted_bucket_should_come_back_with_what_is_left(byte lostTable, string report, bool hasObject)
    {
        using MetadataStore store = Salvage(_states[^1].Where(row => row.Key[0] != lostTable), out List<string> losses);
        DriverOf(store).Undelete("gone");

        Assert.Matches(report, string.Concat(losses));
        Assert.Equal(hasObject, Get(store, "gone").Version is not null);
    }

    [Fact]
    public void Freeing_the_history_should_leave_none_of_it_and_every_live_object()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            using MetadataStore store = Salvage(Damage(new Random(seed)), out _);
            string[] before = LiveObjects(store);
            foreach (RewindBucket bucket in store.Answer(new Query { Rewind = new() { Buckets = new() } }).Rewind.Buckets)
                DriverOf(store).Must(new ChangeRewind { Purge = new() { BucketId = bucket.Row.BucketId } });

            using IKvView view = store.View();
            var rows = new MetadataReader(view);
            Assert.True(before.SequenceEqual(LiveObjects(store)), $"seed {seed}");
            Assert.True(rows.Counters().Rewind is null or { Rows: 0, Bytes: 0 }, $"seed {seed}");
            Assert.Empty(rows.Page([KeySchema.PastTable], [], 1).Concat(rows.Page([KeySchema.PastLogTable], [], 1)));
            Assert.DoesNotContain(rows.StoredBuckets(), bucket => bucket.Dropped);
        }
    }

    private static QueryResult Get(MetadataStore store, string bucket)
        => store.Answer(new Query { GetVersion = new() { Bucket = bucket, Key = "key", WithData = true } });

    private static string[] LiveObjects(MetadataStore store) =>
    [
        .. store.Answer(new Query { ListBuckets = new() }).Buckets
            .Select(bucket => bucket.Name + Get(store, bucket.Name).Data?.WriteId),
    ];

    private static MetadataStore Salvage(IEnumerable<KeyValuePair<ByteString, byte[]>> rows, out List<string> losses)
    {
        IOrderedKv database = new MemoryKvFactory().Open("/salvaged", new OrderedKvOptions(WriteAheadLog: false));
        foreach ((ByteString key, byte[] value) in rows)
            database.Write(new KvBatch().Put(key.ToByteArray(), value), sync: false);
        losses = LostRows.Reconcile(database);
        return new MetadataStore(database);
    }

    private RewindDriver DriverOf(MetadataStore store) => new(
        command => store.Apply([new(store.AppliedIndex + 1, 1, new Command(command) { TimeMs = _bench.NowMs }.ToByteArray())])[0],
        store.Answer);

    private IEnumerable<KeyValuePair<ByteString, byte[]>> Damage(Random random)
    {
        foreach (ByteString key in _states.SelectMany(state => state.Keys).Distinct())
        {
            bool isNeeded = key[0] == KeySchema.MetaTable && !key.Span.SequenceEqual(KeySchema.Counters);
            int state = isNeeded || random.Next(2) == 0 ? _states.Count - 1 : random.Next(-1, _states.Count);
            if (state >= 0 && _states[state].TryGetValue(key, out byte[]? value))
                yield return new(key, value);
        }
    }
}
