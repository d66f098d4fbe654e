using CsCheck;
using Predastore.Actors.Backups.Repositories;
using Predastore.Testing;
using Xunit;
using static Predastore.Actors.Tests.Backups.RepositoryBench;

namespace Predastore.Actors.Tests.Backups;

/// <summary>What a prune removes, and that it harms nothing that runs beside it.</summary>
public sealed class RepositoryPruneSpecs
{
    private readonly RepositoryBench _bench = new();

    [Fact]
    public void Rule_should_keep_the_last_snapshot_of_each_period_that_has_one()
    {
        string[] times = ["2026-11-30 09:00", "2026-12-27 09:00", "2026-12-28 09:00", "2027-01-01 09:00", "2027-01-01 23:59",
            "2027-03-01 00:00"];
        SnapshotManifest[] manifests = [.. times.Select((time, at) => new SnapshotManifest
        {
            Name = RepositoryNames.NewRun(at + 1), BeganMs = DateTimeOffset.Parse(time + "Z", null).ToUnixTimeMilliseconds(),
        })];
        Assert.Equal([5, 6], Kept(new SnapshotRetention(Last: 2)));
        Assert.Equal([3, 5, 6], Kept(new SnapshotRetention(Daily: 3)));
        Assert.Equal([2, 5, 6], Kept(new SnapshotRetention(Weekly: 3)));
        Assert.Equal([1, 3, 5, 6], Kept(new SnapshotRetention(Last: 1, Monthly: 12)));

        long[] Kept(SnapshotRetention rule)
            => [.. rule.Choose(manifests, manifests[^1].Began).Select(name => RepositoryNames.NumberOf(name)!.Value).Order()];
    }

    [Fact]
    public async Task Prune_should_free_what_only_removed_snapshots_need_and_say_so_before()
    {
        await OverwriteHalfAsync();
        long before = _bench.Files.Bytes;
        PruneResult dry = await _bench.PruneAsync(1, KillAt("delete"), isDry: true);
        Assert.Equal(before, _bench.Files.Bytes);
        Assert.Equal(dry.FreedBytes, (await _bench.PruneAsync(1)).FreedBytes);
        Assert.InRange(_bench.Files.Bytes, 500_000, 590_000);
        Assert.Equal(1, await _bench.AllRestoreAsync());
        Assert.Equal(0, (await _bench.PruneAsync(1)).FreedBytes);
    }

    [Fact]
    public async Task Prune_should_report_nothing_as_freed_where_deletes_only_add_markers()
    {
        await OverwriteHalfAsync();
        long freed = (await _bench.PruneAsync(1, isDry: true)).FreedBytes;
        _bench.Files.HasVersioning = true;
        PruneResult done = await _bench.PruneAsync(1);

        Assert.Equal(0, done.FreedBytes);
        Assert.InRange(freed, 1, done.RetainedBytes);
    }

    [Fact]
    public async Task Reader_should_follow_a_prune()
    {
        SnapshotManifest manifest = await OverwriteHalfAsync();
        Assert.Equal(0, await _bench.Cluster.LackingAsync(
            await _bench.OpenAsync(PauseAt("read packs/", () => _bench.PruneAsync(1), 20)), manifest));
    }

    [Fact]
    public async Task Prune_should_remove_nothing_if_a_snapshot_that_stays_lacks_a_table()
    {
        await OverwriteHalfAsync();
        _bench.Files.All.TryRemove(_bench.Files.In("tables/")[^1], out _);
        Assert.Contains(
            "is missing", (await Assert.ThrowsAsync<RepositoryException>(() => _bench.PruneAsync(1, KillAt("delete")))).Message);
    }

    [Theory]
    [InlineData("write packs/", false)]
    [InlineData("write claims/", false)]
    [InlineData("write snapshots/", true)]
    public async Task Slow_run_should_stay_intact_although_another_one_commits_first_and_a_prune_follows(
        string call, bool pruneWaits)
    {
        await OverwriteHalfAsync();
        _bench.Cluster.Put(30);
        await _bench.BackUpAsync(PauseAt(call, async () =>
        {
            _bench.Cluster.Put(100);
            await _bench.BackUpAsync();
            Assert.Equal(pruneWaits, await Record.ExceptionAsync(() => _bench.PruneAsync(1)) is RepositoryException);
        }));
        Assert.Equal(pruneWaits ? 4 : 2, await _bench.AllRestoreAsync());
        _bench.Files.Time.Advance(RepositoryPrune.ClaimAgeMax);
        await _bench.PruneAsync(1);
        Assert.Equal(pruneWaits ? 2 : 1, await _bench.AllRestoreAsync());
    }

    // Each step changes the cluster and starts a run or a prune. At one of its calls that is killed, or waits for the next steps.
    [Fact]
    public Task Every_listed_snapshot_should_restore_whatever_runs_beside_it_or_is_killed()
        => Gen.Int.Seeded().SampleAsync(async seed =>
    {
        var random = new Random(seed);
        var bench = new RepositoryBench { Sizes = new(PackBytes: 22_000, TableFileBytes: 600, BlockBytes: 300) };
        bench.Cluster.Put(12);
        await bench.BackUpAsync();
        for (int step = 0; step < 6; step++)
        {
            await StepAsync(depth: 0);
            await bench.AllRestoreAsync();
        }

        bench.Files.Time.Advance(RepositoryPrune.ClaimAgeMax);
        SnapshotManifest last = await bench.BackUpAsync();
        await bench.PruneAsync(1);
        Assert.Equal(1, await bench.AllRestoreAsync());
        Assert.InRange(bench.Files.In("packs/").Sum(file => bench.Files.All[file].Bytes.Length), 0, last.DataBytes * 1.3);

        async Task StepAsync(int depth)
        {
            Action<int>[] changes =
                [number => bench.Cluster.Put(3, first: number), bench.Cluster.Delete, bench.Cluster.Move, bench.Cluster.Recode];
            for (int change = 0; change < 4; change++)
                changes[random.Next(changes.Length)](random.Next(12));
            bench.Cluster.MasterKey += (byte)(random.Next(10) == 0 ? 1 : 0);
            string call = ((string[])["", "list", "read", "write", "delete", "write claims", "write snapshots"])[random.Next(7)];
            int number = call.Length > 6 ? 1 : random.Next(1, 8);
            Func<string, Task>? before = random.Next(4) switch
            {
                0 => KillAt(call, number),
                1 or 2 when depth < 2 => PauseAt(call, async () =>
                {
                    await StepAsync(depth + 1);
                    await StepAsync(depth + 1);
                }, number),
                _ => null,
            };
            bool prunes = random.Next(2) == 0;
            try
            {
                await (prunes ? (Task)bench.PruneAsync(random.Next(1, 3), before) : bench.BackUpAsync(before));
            }
            catch (Exception error) when (error is KilledException || (prunes && error is RepositoryException))
            {
            }
        }
    }, iter: Environment.GetEnvironmentVariable("PREDASTORE_EXPLORE") == "1" ? 5_000 : 20, threads: 1);

    private async Task<SnapshotManifest> OverwriteHalfAsync()
    {
        _bench.Cluster.Put(100);
        await _bench.BackUpAsync();
        _bench.Cluster.Put(50);
        return await _bench.BackUpAsync();
    }
}
