using Predastore.Actors.Backups.Repositories;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>A model of a cluster, and its repository with small packs and blocks.</summary>
internal sealed class RepositoryBench(int seed = 1)
{
    public ModelCluster Cluster { get; } = new(seed);

    public MemoryFiles Files { get; init; } = new();

    public RepositorySizes Sizes { get; init; } = new(PackBytes: 50_000, TableFileBytes: 4_000, BlockBytes: 1_000);

    /// <summary>Kills a process at a call, so that it and all later calls fail.</summary>
    public static Func<string, Task> KillAt(string call, int number = 1)
        => words => Volatile.Read(ref number) <= 0
            || (words.StartsWith(call, StringComparison.Ordinal) && Interlocked.Decrement(ref number) <= 0)
            ? throw new KilledException() : Task.CompletedTask;

    /// <summary>Stops a process at a call while others work. Its other calls wait too.</summary>
    public static Func<string, Task> PauseAt(string call, Func<Task> meanwhile, int number = 1)
    {
        var others = new Lazy<Task>(meanwhile);
        return words => others.IsValueCreated
            || (words.StartsWith(call, StringComparison.Ordinal) && Interlocked.Decrement(ref number) <= 0)
            ? others.Value : Task.CompletedTask;
    }

    public Task<Repository> OpenAsync(Func<string, Task>? before = null)
        => Repository.CreateAsync(before is null ? Files : Files.With(before), default);

    public async Task<SnapshotManifest> BackUpAsync(Func<string, Task>? before = null, bool copiesAll = false)
        => await new RepositoryBackup(
            await OpenAsync(before), Cluster, Files.Time)
        { Sizes = Sizes, CopiesAll = copiesAll }.RunAsync(default);

    public async Task<PruneResult> PruneAsync(int last, Func<string, Task>? before = null, bool isDry = false)
        => await new RepositoryPrune(await OpenAsync(before), Files.Time, isDry).RunAsync(new SnapshotRetention(last), default);

    public async Task<IReadOnlyList<string>> FaultsAsync(SnapshotManifest manifest)
        => await new RepositoryCheck(await OpenAsync()).FaultsAsync(manifest.Name, default);

    /// <summary>Restores and verifies every snapshot that is listed, and returns how many there are.</summary>
    public async Task<int> AllRestoreAsync()
    {
        Repository repository = await OpenAsync();
        List<string> names = await repository.NamesAsync(default);
        foreach (string name in names)
        {
            SnapshotManifest manifest = await repository.ManifestAsync(name, default);
            Assert.Equal(0, await Cluster.LackingAsync(repository, manifest));
            Assert.Empty(await FaultsAsync(manifest));
        }

        return names.Count;
    }

    public sealed class KilledException : Exception;
}
