using Predastore.Actors.Backups.Repositories;
using Xunit;
using static Predastore.Actors.Tests.Backups.RepositoryBench;

namespace Predastore.Actors.Tests.Backups;

/// <summary>A schedule against its repository, when either one is copied, rolled back or gone.</summary>
public sealed class RepositoryOwnerSpecs
{
    private const string Rival = "is a clone or was rolled back";

    private readonly RepositoryBench _bench = new();
    private readonly Schedule _real;

    public RepositoryOwnerSpecs() => _real = new Schedule(_bench);

    [Fact]
    public async Task Older_copy_of_the_store_should_write_nothing_and_pin_newer_snapshots_once_accepted()
    {
        await _real.BackUpAsync();
        Schedule copy = _real.Copy();
        await _real.BackUpAsync();
        await RefusedAsync(Rival, () => copy.OpenAsync(before: KillAt("write")));
        await _real.BackUpAsync();

        await copy.OpenAsync(accepts: true);
        await RefusedAsync(Rival, _real.BackUpAsync);
        await copy.BackUpAsync();
        Assert.Equal([2, 3, 4], (await _bench.PruneAsync(1)).Kept.Select(manifest => manifest.Number));
        Assert.Single(_bench.Files.In("owners/"));
    }

    [Fact]
    public async Task Store_below_level_4_should_take_a_repository_over_without_writing_a_token()
    {
        await _real.BackUpAsync();
        var restored = new Schedule(_bench) { IsUpgraded = false };
        await RefusedAsync(Rival, restored.BackUpAsync);
        await restored.OpenAsync(accepts: true);
        await restored.BackUpAsync();
        Assert.Single(_bench.Files.In("owners/"));

        restored.IsUpgraded = true;
        await restored.BackUpAsync();
        await RefusedAsync(Rival, _real.BackUpAsync);
    }

    [Fact]
    public async Task Clone_of_a_running_store_should_stop_both_until_the_operator_chooses()
    {
        await _real.BackUpAsync();
        Schedule clone = _real.Copy();
        await clone.OpenAsync();
        await RefusedAsync(Rival, () => _real.OpenAsync());
        await RefusedAsync(Rival, clone.BackUpAsync);
        await _real.OpenAsync(accepts: true);
        await RefusedAsync(Rival, clone.BackUpAsync);
        await _real.BackUpAsync();
    }

    [Fact]
    public async Task Manual_snapshot_should_stop_the_schedule_only_if_it_is_ahead_of_the_store()
    {
        await _real.BackUpAsync();
        _bench.Cluster.Index = 100;
        await _bench.BackUpAsync();
        await _real.OpenAsync();
        _bench.Cluster.Index = 99;
        await RefusedAsync(Rival, _real.BackUpAsync);
        await _real.OpenAsync(accepts: true);
        await _real.BackUpAsync();
    }

    [Theory]
    [InlineData("", "is gone")]
    [InlineData("snapshots/000002", "older copy")]
    [InlineData("owners/000002", "older copy")]
    public async Task Repository_that_has_lost_files_should_be_refused_until_it_is_accepted(string lost, string why)
    {
        await _real.BackUpAsync();
        await _real.BackUpAsync();
        Array.ForEach(_bench.Files.In(lost), file => _bench.Files.All.TryRemove(file, out _));
        await RefusedAsync(why, () => _real.OpenAsync(before: KillAt("write")));
        await _real.OpenAsync(accepts: true);
    }

    [Fact]
    public async Task Repository_of_another_cluster_should_not_be_touched_even_if_it_is_accepted()
    {
        await new RepositoryBench(seed: 2) { Files = _bench.Files }.BackUpAsync();
        await RefusedAsync("another cluster", () => _real.OpenAsync(accepts: true, before: KillAt("write")));
    }

    [Fact]
    public async Task Backup_should_fail_if_the_repository_vanishes_while_it_runs()
    {
        _bench.Cluster.Put(3);
        await RefusedAsync(
            "vanished", () => _bench.BackUpAsync(PauseAt("write tables/", () => Task.Run(_bench.Files.All.Clear))));
    }

    [Fact]
    public async Task Crash_after_a_token_was_written_should_not_look_like_a_clone()
    {
        await _real.BackUpAsync();
        Schedule? restarted = null;
        await _real.OpenAsync(renews: true, before: PauseAt("write owners/", () => Task.FromResult(restarted = _real.Copy())));
        for (int attempt = 0; attempt < 20; attempt++)
            await Assert.ThrowsAsync<KilledException>(() => restarted!.OpenAsync(before: KillAt("write owners/")));
        await restarted!.BackUpAsync();
        Assert.Equal(2, await _bench.AllRestoreAsync());
    }

    private static async Task RefusedAsync(string why, Func<Task> work)
        => Assert.Contains(why, (await Assert.ThrowsAsync<RepositoryException>(work)).Message);

    // One process, and what its metadata says.
    private sealed class Schedule(RepositoryBench bench)
    {
        private readonly RepositoryOwner _owner = new();
        private OwnerTokens _tokens = new(null, []);
        private long _snapshot;

        public bool IsUpgraded { get; set; } = true;

        public Schedule Copy() => new(bench) { _tokens = _tokens, _snapshot = _snapshot };

        public Task<Repository> OpenAsync(bool accepts = false, bool renews = false, Func<string, Task>? before = null)
        {
            var store = new OwnerCandidate(
                "01".PadRight(32, '0'), () => Task.FromResult(bench.Cluster.Index), _tokens,
                next => Task.FromResult(_tokens = next));
            store = store with { Snapshot = _snapshot, TakesOver = accepts, AcceptsLoss = accepts, WritesTokens = IsUpgraded };
            return _owner.OpenAsync(
                before is null ? bench.Files : bench.Files.With(before), store, bench.Cluster, renews, default);
        }

        public async Task BackUpAsync()
        {
            await OpenAsync(renews: true);
            _snapshot = (await bench.BackUpAsync()).Number;
        }
    }
}
