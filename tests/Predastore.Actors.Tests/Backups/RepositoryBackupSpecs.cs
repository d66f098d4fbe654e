using System.Text;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Xunit;
using static Predastore.Actors.Tests.Backups.RepositoryBench;

namespace Predastore.Actors.Tests.Backups;

/// <summary>What a run copies, and what it does after an interrupted run, another run, or damage.</summary>
public sealed class RepositoryBackupSpecs
{
    private readonly RepositoryBench _bench = new();

    private ModelCluster Cluster => _bench.Cluster;

    [Fact]
    public async Task Run_should_write_two_percent_after_one_percent_has_changed_and_all_rows_every_seventh_time()
    {
        Cluster.Put(500);
        List<SnapshotManifest> manifests = [await _bench.BackUpAsync()];
        long full = _bench.Files.Bytes;
        Cluster.Put(5);
        manifests.Add(await _bench.BackUpAsync());
        Assert.InRange(_bench.Files.Bytes - full, full / 200, full / 50);
        for (int run = 3; run <= 8; run++)
        {
            Cluster.Delete(run);
            manifests.Add(await _bench.BackUpAsync());
        }

        Assert.Equal([1, 2, 3, 4, 5, 6, 7, 1], manifests.Select(manifest => manifest.Tables.Rows.Count));
        Assert.InRange(manifests[^1].WrittenBytes, 1, full / 10);
        Assert.Equal(8, await _bench.AllRestoreAsync());
    }

    [Fact]
    public async Task Run_should_copy_re_encoded_data_again_but_not_rebalanced_data()
    {
        Cluster.Put(3, bytes: 600_000);
        await _bench.BackUpAsync();
        foreach (
            (Action<int> change, int copies) in ((Action<int>, int)[])[(Cluster.Move, 0), (Cluster.Fork, 1), (Cluster.Recode, 1)])
        {
            long before = Cluster.FetchedBytes;
            change(1);
            await _bench.BackUpAsync();
            Assert.Equal(copies, (Cluster.FetchedBytes - before) / 600_000);
        }

        await _bench.AllRestoreAsync();
    }

    [Fact]
    public async Task Snapshot_after_a_change_of_the_master_key_should_need_only_the_new_key_and_copy_no_data()
    {
        Cluster.Put(20);
        await _bench.BackUpAsync();
        (Cluster.MasterKey, long before) = (2, Cluster.FetchedBytes);
        SnapshotManifest manifest = await _bench.BackUpAsync();
        Assert.Equal(("2", before), (Assert.Single(manifest.MasterKeys), Cluster.FetchedBytes));
        await _bench.AllRestoreAsync();
        Repository repository = await _bench.OpenAsync();
        Assert.Throws<InvalidDataException>(
            () => new OpenSnapshot(repository, manifest, ModelCluster.KeyOf("1", manifest.Tables.Salt.Span)));
    }

    [Fact]
    public async Task Run_should_hold_its_keys_under_a_passphrase_or_have_them_checked()
    {
        List<string> checks = [];
        Assert.Empty((await BackUpAsync()).SealedKeys);
        await BackUpAsync();
        Cluster.MasterKey = 2;
        await BackUpAsync();
        Cluster.HasPassphrase = true;
        Assert.Equal("2", (await BackUpAsync()).SealedKeys.ToStringUtf8());
        Cluster.HasPassphrase = false;
        await BackUpAsync();

        Assert.Equal(["1 after ", "1 after 1", "2 after 1", "2 after "], checks);

        async Task<SnapshotManifest> BackUpAsync()
            => await new RepositoryBackup(await _bench.OpenAsync(), Cluster, _bench.Files.Time)
            {
                CheckKeys = (_, needed, inherited) => checks.Add($"{string.Concat(needed)} after {string.Concat(inherited)}"),
            }.RunAsync(default);
    }

    [Theory]
    [InlineData("write packs/", 30)]
    [InlineData("write progress/", 12)]
    [InlineData("write snapshots/", 1)]
    public async Task Killed_run_should_be_resumed(string call, int number)
    {
        Cluster.Put(400);
        await Assert.ThrowsAsync<KilledException>(() => _bench.BackUpAsync(KillAt(call, number)));
        Assert.Equal(0, await _bench.AllRestoreAsync());
        await _bench.PruneAsync(1);
        await _bench.BackUpAsync();

        var uninterrupted = new RepositoryBench();
        uninterrupted.Cluster.Put(400);
        await uninterrupted.BackUpAsync();
        Assert.InRange(Cluster.FetchedBytes - uninterrupted.Cluster.FetchedBytes, 0, 3 * _bench.Sizes.PackBytes);
        Assert.InRange(_bench.Files.In("tables/").Length - uninterrupted.Files.In("tables/").Length, -1, 4);
        Assert.Equal(1, await _bench.AllRestoreAsync());
    }

    [Fact]
    public async Task Lost_object_should_be_counted_and_copied_once_it_is_back()
    {
        Cluster.Put(5).Lost.Add(3);
        SnapshotManifest manifest = await _bench.BackUpAsync();
        Assert.Equal((1, 1), (manifest.Unreadable, await Cluster.LackingAsync(await _bench.OpenAsync(), manifest)));
        Cluster.Lost.Clear();
        manifest = await _bench.BackUpAsync();
        Assert.Equal((0, 0), (manifest.Unreadable, await Cluster.LackingAsync(await _bench.OpenAsync(), manifest)));
    }

    [Fact]
    public async Task Versions_that_are_still_in_the_migration_source_should_be_kept_and_counted()
    {
        Cluster.Put(2).PutRow(KeySchema.Bucket("moving"), new BucketRow { Id = 2, Move = new BucketMigration() });
        Cluster.PutRow(KeySchema.VersionAt(2, "far", new Position()), new VersionRow { Size = 9, Remote = new RemoteData() });
        Assert.Equal(1, (await _bench.BackUpAsync()).Remote);
        await _bench.AllRestoreAsync();
    }

    [Theory]
    [InlineData(MigrationPhase.Copying, 0, false, false)]
    [InlineData(MigrationPhase.Copying, 1, false, true)]
    [InlineData(MigrationPhase.CutOver, 1, false, false)]
    [InlineData(MigrationPhase.CutOver, 1, true, true)]
    [InlineData(MigrationPhase.Done, 0, false, true)]
    public async Task Snapshot_should_be_incomplete_while_a_migration_lists_its_source(
        MigrationPhase phase, uint scans, bool isReconciled, bool isComplete)
    {
        Cluster.Put(2).PutRow(
            KeySchema.OfBucket(KeySchema.MigrationTable, 1),
            new MigrationRow { Bucket = "b", Move = new() { Phase = phase }, Scans = scans, Reconciled = isReconciled });
        await _bench.BackUpAsync();

        SnapshotManifest stored = await (await _bench.OpenAsync()).FindAsync(null, default);

        Assert.Equal(isComplete, stored.IsComplete);
        Assert.Equal(isComplete ? "" : "the objects of bucket b that a migration had not listed yet", stored.MissingData);
    }

    [Theory]
    [InlineData("packs/")]
    [InlineData("tables/")]
    [InlineData("snapshots/")]
    public async Task Damage_should_be_reported_and_repaired_by_copy_all(string directory)
    {
        Cluster.Put(30);
        SnapshotManifest manifest = await _bench.BackUpAsync();
        foreach (string file in _bench.Files.In(directory))
        {
            byte[] bytes = _bench.Files.All[file].Bytes;
            foreach (int at in (int[])[0, bytes.Length / 2, bytes.Length - 50, bytes.Length - 1])
            {
                bytes[at] ^= 1;
                Assert.Contains(file, Assert.Single(await _bench.FaultsAsync(manifest)));
                bytes[at] ^= 1;
            }
        }

        _bench.Files.All[_bench.Files.In(directory)[0]].Bytes[0] ^= 1;
        if (directory == "packs/")
            Assert.Equal(1, await Cluster.LackingAsync(await _bench.OpenAsync(), manifest));
        else
            Assert.Contains("--copy-all", (await Assert.ThrowsAsync<RepositoryException>(() => _bench.BackUpAsync())).Message);
        Assert.Empty(await _bench.FaultsAsync(await _bench.BackUpAsync(copiesAll: true)));
    }

    [Fact]
    public async Task Pack_that_is_gone_should_be_copied_again()
    {
        Cluster.Put(30);
        await _bench.BackUpAsync();
        _bench.Files.All.TryRemove(_bench.Files.In("packs/")[1], out _);
        Assert.Empty(await _bench.FaultsAsync(await _bench.BackUpAsync()));
    }

    [Fact]
    public async Task Run_should_refuse_the_repository_of_another_cluster_and_a_location_with_other_files()
    {
        await _bench.BackUpAsync();
        var other = new RepositoryBench(seed: 2) { Files = _bench.Files };
        Assert.Contains("another cluster", (await Assert.ThrowsAsync<RepositoryException>(() => other.BackUpAsync())).Message);
        _bench.Files.All.TryRemove("repository", out _);
        Assert.Contains("other files", (await Assert.ThrowsAsync<RepositoryException>(() => _bench.BackUpAsync())).Message);
    }

    [Fact]
    public async Task One_object_should_be_read_without_the_others_and_no_file_should_show_its_name()
    {
        Cluster.Put(2_000);
        await _bench.BackUpAsync();
        Cluster.Put(20, first: 700);
        SnapshotManifest manifest = await _bench.BackUpAsync();
        using MemoryFiles files = _bench.Files.With(_ => Task.CompletedTask);
        using var objects = new SnapshotObjects(
            new OpenSnapshot(
                await Repository.OpenAsync(files, default), manifest, ModelCluster.KeyOf("1", manifest.Tables.Salt.Span)));
        RestoreHead head = await objects.FindAsync(new ObjectSelection("b", ModelCluster.KeyOf(1234), "", "b", false), default)
            .SingleAsync();
        Assert.InRange((await objects.StreamAsync(head, default).ToListAsync()).Sum(bytes => bytes.Length), 5_000, 6_000);
        Assert.InRange(files.ReadBytes, 5_000, 25_000);
        Assert.Equal(
            100, await objects.FindAsync(new ObjectSelection("b", null, "secret-name-0007", "b", false), default).CountAsync());
        Assert.DoesNotContain(files.All.Values, file => Encoding.Latin1.GetString(file.Bytes).Contains("secret-name"));
    }
}
