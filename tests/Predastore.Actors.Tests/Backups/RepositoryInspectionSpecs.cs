using Predastore.Actors.Backups.Repositories;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>What the check between two backups finds.</summary>
public sealed class RepositoryInspectionSpecs
{
    private readonly RepositoryBench _bench = new();

    [Theory]
    [InlineData("packs/", true, "needs packs/")]
    [InlineData("packs/", false, "needs packs/")]
    [InlineData("tables/", true, "needs tables/")]
    [InlineData("tables/", false, "needs tables/")]
    [InlineData("snapshots/", false, "needs snapshots/")]
    [InlineData("snapshots/", true, "snapshot 1 is gone")]
    public async Task Missing_or_truncated_file_should_be_found(string directory, bool isRemoved, string fault)
    {
        _bench.Cluster.Put(30);
        await _bench.BackUpAsync();
        Assert.Null(await FaultAsync(1));
        string file = _bench.Files.In(directory)[0];

        _bench.Files.All[file] = (_bench.Files.All[file].Bytes[..^1], default);
        if (isRemoved)
            _bench.Files.All.TryRemove(file, out _);

        Assert.Contains(fault, await FaultAsync(1));
    }

    [Fact]
    public async Task Prune_should_not_look_like_damage()
    {
        _bench.Cluster.Put(60);
        await _bench.BackUpAsync();
        for (int number = 0; number < 60; number += 2)
            _bench.Cluster.Delete(number);
        await _bench.BackUpAsync();
        await _bench.PruneAsync(1);
        Assert.Null(await FaultAsync(2));

        var inspection = new RepositoryInspection(await _bench.OpenAsync(RepositoryBench.PauseAt("list tables/", async () =>
        {
            await _bench.BackUpAsync(copiesAll: true);
            await _bench.PruneAsync(1);
        })));
        Assert.Null(await inspection.FaultAsync(2, default));
    }

    [Fact]
    public async Task Failed_verification_should_count_until_a_later_snapshot_passes_one()
    {
        _bench.Cluster.Put(3).Lost.Add(1);
        await RecordAsync(await _bench.BackUpAsync(), Verification.Failed);
        _bench.Cluster.Lost.Clear();
        SnapshotManifest complete = await _bench.BackUpAsync();
        Assert.Null(await FaultAsync(2));

        await RecordAsync(complete, Verification.Failed);
        SnapshotManifest later = await _bench.BackUpAsync();
        Assert.Contains("snapshot 2 was found damaged", await FaultAsync(3));
        await RecordAsync(later, Verification.Intact);
        Assert.Null(await FaultAsync(3));
    }

    private async Task<string?> FaultAsync(long expected)
        => await new RepositoryInspection(await _bench.OpenAsync()).FaultAsync(expected, default);

    private async Task RecordAsync(SnapshotManifest manifest, string result)
        => await new VerificationRecords(await _bench.OpenAsync())
            .WriteAsync(new Dictionary<string, string> { [manifest.Name] = result }, manifest.Began, default);
}
