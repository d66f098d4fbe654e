using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>The snapshots that a prune keeps although its rule does not name them.</summary>
public sealed class PruneSafetySpecs
{
    private readonly RepositoryBench _bench = new();

    [Fact]
    public async Task Prune_should_keep_the_last_snapshot_of_each_object_that_newer_ones_lack()
    {
        for (int number = 0; number < 3; number++)
        {
            _bench.Cluster.Put(1, first: number);
            await _bench.BackUpAsync(copiesAll: true);
            await _bench.BackUpAsync();
            _bench.Cluster.Lost.Add(number);
            _bench.Cluster.Recode(0);
        }

        await _bench.BackUpAsync(copiesAll: true);
        Assert.Equal("2 4 6 7", await KeptAsync());
        _bench.Cluster.Lost.Clear();
        await _bench.BackUpAsync();
        Assert.Equal("8", await KeptAsync());
    }

    [Fact]
    public async Task Prune_should_keep_the_newest_complete_snapshot_during_a_migration()
    {
        await _bench.BackUpAsync();
        await _bench.BackUpAsync();
        _bench.Cluster.PutRow(KeySchema.Bucket("moved"), new BucketRow { Id = 2, Name = "moved", Move = new() });
        _bench.Cluster.PutRow(KeySchema.VersionAt(2, "k", new Position()), new VersionRow { Remote = new() });
        await _bench.BackUpAsync();
        Assert.Equal("2 3", await KeptAsync());
    }

    [Fact]
    public async Task Prune_should_keep_the_good_copy_of_data_that_is_damaged_in_the_newest_snapshot()
    {
        _bench.Cluster.Put(3);
        await _bench.BackUpAsync();
        await _bench.BackUpAsync(copiesAll: true);
        _bench.Files.All[_bench.Files.In("packs/")[^1]].Bytes[100] ^= 1;
        Assert.Equal("1 2", await KeptAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Prune_should_keep_the_history_that_a_restore_has_lost_until_it_is_unpinned(byte masterKey)
    {
        SnapshotManifest restored = await _bench.BackUpAsync();
        await _bench.BackUpAsync();
        SnapshotManifest last = await _bench.BackUpAsync();
        _bench.Cluster.Restore(restored.BeganMs, last.BeganMs + 1);
        _bench.Cluster.MasterKey = masterKey;
        await _bench.BackUpAsync();
        await _bench.BackUpAsync();
        Assert.Equal("2 3 5", await KeptAsync());
        var unpin = new RepositoryPrune(await _bench.OpenAsync(), _bench.Files.Time) { Unpins = true };
        Assert.Single((await unpin.RunAsync(new SnapshotRetention(1), default)).Kept);
        Assert.Empty(_bench.Files.In("pins/"));
    }

    [Fact]
    public async Task Manual_backup_of_a_rolled_back_store_should_pin_the_snapshots_before_it()
    {
        _bench.Cluster.Index = 100;
        await _bench.BackUpAsync();
        _bench.Cluster.Index = 50;
        await _bench.BackUpAsync();
        Assert.Equal("1 2", await KeptAsync());
    }

    [Theory]
    [InlineData(365, 400, 0)]
    [InlineData(365, 397, 0)]
    [InlineData(-365, 400, 0)]
    [InlineData(-365, 397, 0)]
    [InlineData(-365, 400, -365)]
    public void Wrongly_dated_snapshot_should_displace_no_other(int errorDays, int day, int pruneErrorDays)
    {
        var rule = new SnapshotRetention(Daily: 7, Monthly: 13);
        List<SnapshotManifest> manifests = [.. Enumerable.Range(1, 400).Select(one => Manifest(2 * one, one))];
        DateTimeOffset now = manifests[^1].Began;
        HashSet<string> good = rule.Choose(manifests, now);
        manifests.Insert(day, Manifest((2 * day) + 1, day + errorDays));
        Assert.Superset(good, rule.Choose(manifests, now.AddDays(pruneErrorDays)));

        static SnapshotManifest Manifest(int number, int day)
            => new() { Name = RepositoryNames.NewRun(number), BeganMs = (20_000 + day) * TimeSpan.MillisecondsPerDay };
    }

    [Fact]
    public async Task Claim_that_is_dated_a_year_ahead_should_not_block_prunes()
    {
        await _bench.BackUpAsync();
        await _bench.BackUpAsync();
        _bench.Files.All["claims/" + RepositoryNames.NewRun(1)] = ([], _bench.Files.Time.GetUtcNow().AddYears(1));
        Assert.Equal("2", await KeptAsync());
    }

    [Fact]
    public async Task Stray_files_should_neither_stop_a_backup_nor_be_pruned()
    {
        string[] strays = [".DS_Store", "@eaDir", $"packs/@eaDir/{RepositoryNames.NewRun(1)}-00000001"];
        Array.ForEach(strays, name => _bench.Files.All[name] = ([], default));
        await _bench.BackUpAsync();
        Assert.Equal("1", await KeptAsync());
        Assert.Empty(strays.Except(_bench.Files.All.Keys));
    }

    private async Task<string> KeptAsync()
        => string.Join(' ', (await _bench.PruneAsync(1)).Kept.Select(manifest => manifest.Number));
}
