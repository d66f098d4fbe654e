using Predastore.Actors.Backups.Repositories;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>A new snapshot does not build on damaged packs, and finding them costs a bounded amount of reading.</summary>
public sealed class ReusedPacksSpecs
{
    private readonly RepositoryBench _bench = new();

    private MemoryFiles Files => _bench.Files;

    [Theory]
    [InlineData(0, true)]
    [InlineData(20_000, true)]
    [InlineData(20_000, false)]
    public async Task Truncated_pack_should_be_copied_again_and_fail_the_older_snapshot(int bytes, bool hasSizes)
    {
        SnapshotManifest first = await FillAsync(30);
        string pack = Files.In("packs/")[1];
        Files.All[pack] = (Files.All[pack].Bytes[..bytes], default);
        if (!hasSizes)
            Files.All.TryRemove(Assert.Single(Files.In("sizes/")), out _);
        long before = _bench.Cluster.FetchedBytes;

        await RequireIntactBackupAsync();

        Assert.InRange(_bench.Cluster.FetchedBytes - before, 5_000, _bench.Sizes.PackBytes);
        var records = new VerificationRecords(await _bench.OpenAsync());
        Assert.Equal(Verification.Failed, (await records.ReadAsync(default))[first.Name].Result);
    }

    [Fact]
    public async Task Runs_should_read_each_pack_once_in_a_period()
    {
        await FillAsync(300);
        List<string> reads = [];
        for (int run = 0; run < 6; run++)
        {
            int before = reads.Count;
            _bench.Cluster.Began += (ReusedPacks.ReadPeriod / 6) - TimeSpan.FromSeconds(1);
            await _bench.BackUpAsync(call =>
            {
                if (call.StartsWith("read packs/", StringComparison.Ordinal))
                    reads.Add(call["read ".Length..]);
                return Task.CompletedTask;
            });
            Assert.NotEqual(Files.In("packs/").Length, reads.Skip(before).Distinct().Count());
        }

        // The trailer, the index and the whole file.
        Assert.Equal(Files.In("packs/").SelectMany(pack => Enumerable.Repeat(pack, 3)), reads.Order());
    }

    [Theory]
    [InlineData("its turn")]
    [InlineData("a failed verification")]
    [InlineData("a small repository")]
    public async Task Corrupted_piece_should_be_copied_again(string occasion)
    {
        SnapshotManifest first = await FillAsync(occasion == "a small repository" ? 3 : 30);
        Files.All[Files.In("packs/")[0]].Bytes[100] ^= 1;
        long before = _bench.Cluster.FetchedBytes;
        if (occasion == "its turn")
            _bench.Cluster.Began += ReusedPacks.ReadPeriod;
        if (occasion == "a failed verification")
            await new VerificationRecords(await _bench.OpenAsync()).AddFailureAsync(first.Name, first.Began, default);

        await RequireIntactBackupAsync();

        Assert.InRange(_bench.Cluster.FetchedBytes - before, 5_000, 6_000);
    }

    [Fact]
    public async Task Compacted_pack_should_be_reused_and_only_the_newest_sizes_be_kept()
    {
        await FillAsync(60);
        for (int number = 0; number < 60; number += 2)
            _bench.Cluster.Delete(number);
        SnapshotManifest second = await _bench.BackUpAsync();
        await _bench.PruneAsync(1);
        long before = _bench.Cluster.FetchedBytes;
        Assert.Equal([$"sizes/{second.Name}"], Files.In("sizes/"));

        await RequireIntactBackupAsync();

        Assert.Equal(before, _bench.Cluster.FetchedBytes);
        Assert.Empty(Files.In("verified-"));
    }

    [Fact]
    public async Task Sizes_of_level_seven_should_keep_opening()
    {
        Repository repository = await _bench.OpenAsync();
        const string Stored = "0a0c0a077061636b732f6110ac02c94f84d0d6a0a7a7e277cdf30dc8a02238852c3c8b3b19f6444634d202956160";
        await Files.WriteAsync("sizes/run", Convert.FromHexString(Stored), default);

        Assert.Equal(KeyValuePair.Create("packs/a", 300L), Assert.Single(await repository.PackSizesAsync("run", default)));
    }

    private Task<SnapshotManifest> FillAsync(int objects)
    {
        _bench.Cluster.Put(objects);
        return _bench.BackUpAsync();
    }

    private async Task RequireIntactBackupAsync()
    {
        SnapshotManifest manifest = await _bench.BackUpAsync();
        Assert.Empty(await _bench.FaultsAsync(manifest));
        Assert.Equal(0, await _bench.Cluster.LackingAsync(await _bench.OpenAsync(), manifest));
    }
}
