using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class NewCodeSpecs
{
    private const int Objects = 12;

    [Fact]
    public async Task Objects_without_parity_should_get_the_new_code_and_keep_their_versions()
    {
        await using var fixture = new MaintenanceFixture(1, 0, 5, inRing: 1);
        for (int i = 0; i < Objects; i++)
            await fixture.PutAsync($"k{i}", SizeOf(i), i);
        VersionRow[] before = Versions(fixture);
        fixture.RaiseLevel();
        Assert.Equal([new RedundancyLevel(0, Objects)], Levels(fixture));

        fixture.SetRing(1, 2, 3, 4, 5);
        await Admin(fixture).SetCodeAsync(new Geometry(3, 2), acceptFewer: false, CancellationToken.None);
        Assert.Equal(Objects, Redundancy.OfOtherCodes(fixture.Refresh()).Rows);
        await fixture.RoundAsync();

        Assert.Equal((0, 0), Redundancy.OfOtherCodes(fixture.Refresh()));
        Assert.Equal([new RedundancyLevel(2, Objects)], Levels(fixture));
        Assert.Equal(before, Versions(fixture));
        await fixture.CollectAsync();
        fixture.AssertCensus();
        (fixture.Stores.Down[1], fixture.Stores.Down[2]) = (true, true);
        for (int i = 0; i < Objects; i++)
            Assert.Equal(MaintenanceFixture.Bytes(SizeOf(i), i), await fixture.ReadAsync($"k{i}"));
    }

    [Fact]
    public async Task Object_that_a_gate_wrote_with_the_old_code_after_the_walk_should_be_rewritten_too()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        fixture.RaiseLevel();
        var old = fixture.Refresh();
        await Admin(fixture).SetCodeAsync(new Geometry(2, 2), acceptFewer: false, CancellationToken.None);
        await fixture.RoundAsync();

        fixture.Parts.Cluster.Current = old;
        Assert.Equal(1u, (await fixture.PutAsync("late", 200_000)).ParityShards);
        await fixture.RoundAsync();

        Assert.Equal(2u, fixture.Row("late").ParityShards);
    }

    [Fact]
    public async Task Object_that_cannot_be_read_should_not_keep_others_of_its_partition_from_the_new_code()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        DataRow lost = await fixture.PutAsync("lost", 5000);
        fixture.Lose(lost, 0);
        fixture.Lose(lost, 1);
        fixture.RaiseLevel();
        var old = fixture.Refresh();
        await Admin(fixture).SetCodeAsync(new Geometry(2, 2), acceptFewer: false, CancellationToken.None);
        await fixture.RoundAsync();

        fixture.Parts.Cluster.Current = old;
        while ((await fixture.PutAsync("late", 5000)).DataId[0] >> 2 != lost.DataId[0] >> 2)
            fixture.Delete("late");
        await fixture.RoundAsync();

        Assert.Equal(2u, fixture.Row("late").ParityShards);
    }

    [Theory]
    [InlineData(false, 2, 2, "needs feature level 3")]
    [InlineData(true, 3, 2, "3+2 needs 5 disks, and the ring has 4")]
    [InlineData(true, 4, 0,
        "can lose 0 disks or 0 hosts, and with 2+1 it can lose 1 disk or 1 host: add --allow-reduced-redundancy")]
    [InlineData(true, 1, 3, "uploads would fail while one host is down")]
    [InlineData(true, 2, 2, "add disks first")]
    public async Task Code_that_does_not_fit_should_be_refused_with_the_reason(bool raised, int k, int m, string reason)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        await fixture.PutAsync("large", 200_000);
        if (raised)
            fixture.RaiseLevel();
        foreach (StorageRow disk in raised ? fixture.Refresh().Storages.Values : [])
        {
            var space = new SpaceRow { BytesTotal = 1_000_000, BytesFree = 70_000 };
            var register = new RegisterStorage { Id = disk.Id, Node = disk.Node, DiskUuid = disk.DiskUuid, Space = space };
            (register.LevelMin, register.LevelMax) = (FeatureLevels.Min, FeatureLevels.Max);
            Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(new Command { RegisterStorage = register }).Code);
        }

        var refusal = await Assert.ThrowsAsync<StorageChangeException>(
            () => Admin(fixture).SetCodeAsync(new Geometry(k, m), acceptFewer: false, CancellationToken.None));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(new Geometry(2, 1), fixture.Refresh().Geometry);
    }

    [Fact]
    public async Task Levels_should_follow_bad_shards_absent_disks_and_deletions()
    {
        await using var fixture = new MaintenanceFixture(2, 2, 4);
        fixture.RaiseLevel();
        for (int i = 0; i < 4; i++)
            await fixture.PutAsync($"k{i}", 200_000, i);

        fixture.Lose(fixture.Row("k0"), 1);
        fixture.Queue(fixture.Row("k0"), 1);
        Assert.Equal([new(1, 1), new RedundancyLevel(2, 3)], Levels(fixture));
        Assert.Equal([new(0, 1), new RedundancyLevel(1, 3)], Levels(fixture, away: 1));
        Assert.Equal([new(-1, 1), new RedundancyLevel(0, 3)], Levels(fixture, 1, 2));

        await fixture.RoundAsync();
        fixture.Delete("k3");
        Assert.Equal([new RedundancyLevel(2, 3)], Levels(fixture));
    }

    [Fact]
    public async Task Queued_shard_of_an_absent_disk_should_count_once()
    {
        await using var fixture = new MaintenanceFixture(2, 2, 4);
        fixture.RaiseLevel();
        DataRow row = await fixture.PutAsync("k", 200_000);
        fixture.Stores.Down[row.Placement[1]] = true;
        fixture.Queue(row, 1);
        await fixture.RoundAsync();
        NodeReport[] nodes = [new() { Maintenance = new() { UnhealedShards = { fixture.Parts.Progress.UnhealedByDisk() } } }];
        Dictionary<uint, long> lacking = new() { [row.Placement[1]] = 1 };

        Assert.Equal(1, Redundancy.DisksSpared(fixture.Refresh(), lacking, nodes));

        fixture.Queue(row, 2);
        Assert.True(Redundancy.DisksSpared(fixture.Refresh(), lacking, nodes) < 1);
    }

    private static int SizeOf(int i) => 5_000 + (i * 30_000);

    private static StorageAdmin Admin(MaintenanceFixture fixture) => new(fixture.Metadata, fixture.Time);

    private static IReadOnlyList<RedundancyLevel>? Levels(MaintenanceFixture fixture, params uint[] away)
        => Redundancy.Levels(fixture.Refresh(), away.ToDictionary(id => id, id => (long)fixture.Refresh().Use[id]));

    private static VersionRow[] Versions(MaintenanceFixture fixture) => [.. fixture.Metadata
        .Ask(new Query { ListVersions = new ListVersions { Bucket = fixture.Bucket.Name } })
            .Entries.Select(entry => entry.Version)];
}
