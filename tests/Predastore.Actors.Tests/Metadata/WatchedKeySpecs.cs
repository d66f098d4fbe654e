using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The rows by which a new leader knows that a request may still reach a third-party target.</summary>
public sealed class WatchedKeySpecs : IDisposable
{
    private readonly StreamBench _bench = new();

    public WatchedKeySpecs()
    {
        for (uint level = 4; level <= FeatureLevels.Max; level++)
            _bench.Source.Must(new() { RaiseLevel = new() { Level = level } });
    }

    private IList<WatchedKey> Rows
        => _bench.Source.Ask(new Query { ListBacklog = new() { Link = _bench.Link.Id, Watched = true } }).Links.Watched;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Delayed_command_should_neither_end_nor_weaken_a_later_watch()
    {
        var watch = new WatchedKey
        {
            Key = "k",
            SentMs = 20,
            Version = new() { Index = 1 },
            HasFailed = true,
            MayDelete = true,
            IsOvertaken = true,
            Tombstones = { new BacklogEntry { Key = "k", First = 1 } },
        };
        Store(watch);
        Store(new WatchedKey { Key = "k", SentMs = 10 });
        _bench.Change(new ChangeLink { Unwatch = { new WatchedKey { Key = "k", SentMs = 10 } } });
        Assert.Equal((watch, 1), (Assert.Single(Rows), _bench.Link.Watched));

        for (int repeats = 0; repeats < 2; repeats++)
            _bench.Change(new ChangeLink { Unwatch = { new WatchedKey { Key = "k", SentMs = 20 } } });

        Assert.Equal((0, 0), (Rows.Count, _bench.Link.Watched));
        _bench.Source.WriteGoldenLog("watched-keys");
    }

    [Fact]
    public void Rows_should_end_with_their_stream()
    {
        Store(new WatchedKey { Key = "k", SentMs = 1 });
        _bench.SetRules();
        _bench.Change(new ChangeLink { Sweep = 100 });

        using Shards.Disk.IKvView view = _bench.Source.Store.View();
        var rows = new Actors.Metadata.Storage.MetadataReader(view);
        Assert.Empty(rows.Walk([0x9B]).Concat(rows.Walk([0x9C])));
    }

    private void Store(WatchedKey watch)
        => _bench.Change(new ChangeLink { Acknowledged = { new AcknowledgedEntry { Key = watch.Key, Watch = watch } } });
}
