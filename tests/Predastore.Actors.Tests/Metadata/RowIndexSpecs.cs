using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Two owners have buckets whose names alternate, and rewind keeps one that was deleted.</summary>
public sealed class RowIndexSpecs : IDisposable
{
    private static readonly string[] Mine = ["aa", "de", "delta", "zz"];

    private readonly Bench _bench = new();

    public RowIndexSpecs()
    {
        _bench.RaiseTo(6);
        _bench.Must(new() { ChangeRewind = new() { Set = new() { Setting = new() { KeepSeconds = 3600 } } } });
        foreach (string name in (string[])["aa", "de", "gone", "zz"])
        {
            Create(name, "me");
            Create(name + "-other", "me2");
        }
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(6u)]
    [InlineData(7u)]
    public void Listing_of_an_owner_should_have_only_their_buckets_in_order(uint level)
    {
        Change(level);

        foreach (string prefix in (string[])["", "d", "del", "z", "none"])
        {
            foreach (string after in (string[])["", "a", "de", "deleted/x", "zz"])
            {
                IEnumerable<string> expected = Mine
                    .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0);
                QueryResult page = _bench.Ask(List(prefix, after, limit: 2));
                Assert.Equal(expected.Take(2), page.Buckets.Select(row => row.Name));
                Assert.Equal(expected.Count() > 2, page.Truncated);
            }
        }
    }

    [Fact]
    public void Salvage_should_write_a_lost_index_again()
    {
        Change(7);
        using IOrderedKv damaged = new MemoryKvFactory().Open("/damaged", new OrderedKvOptions(WriteAheadLog: false));
        using IKvView sound = _bench.Store.View();
        using IKvCursor cursor = sound.Cursor();
        for (cursor.Seek([]); cursor.Valid; cursor.Next())
        {
            if (cursor.Key[0] != KeySchema.IndexTable)
                damaged.Write(new KvBatch().Put(cursor.Key.ToArray(), cursor.Value.ToArray()), sync: false);
        }

        LostRows.Reconcile(damaged);

        using IKvView salvaged = damaged.View();
        Assert.Equal(Mine, new MetadataQueries(salvaged).Answer(List("", "", limit: 0)).Buckets.Select(row => row.Name));
        Assert.Equal(MetadataStore.Hash(sound), MetadataStore.Hash(salvaged));
    }

    private static Query List(string prefix, string after, uint limit)
        => new() { ListBuckets = new() { Owner = "me", Prefix = prefix, After = after, Limit = limit } };

    private void Change(uint level)
    {
        _bench.Must(new() { RaiseLevel = new() { Level = level } });
        Create("delta", "me");
        _bench.Must(new() { DeleteBucket = new() { Name = "gone" } });
        Create("gone", "me2");
    }

    private void Create(string name, string owner) => _bench.Must(new() { CreateBucket = new() { Name = name, Owner = owner } });
}
