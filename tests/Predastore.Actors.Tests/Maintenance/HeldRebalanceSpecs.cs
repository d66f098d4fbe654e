using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>What moves while the safety hold of a recovery pauses rebalancing.</summary>
public sealed class HeldRebalanceSpecs
{
    private const int Size = 200_000;

    [Fact]
    public async Task Old_shards_that_a_recovery_finds_on_one_host_should_be_spread_again()
    {
        await using var fixture = new MaintenanceFixture(1, 2, 5, inRing: 3);
        fixture.RaiseLevel();
        SetHosts(fixture, "a", "a", "a");
        await fixture.PutAsync("key", Size);
        SetHosts(fixture, "a", "a", "a", "b", "c");
        await fixture.RoundAsync();
        Assert.Equal(0, Redundancy.CrowdedRows(fixture.Refresh()));

        // Hosts b and c are replaced before the moved shards were deleted on host a.
        Hold(fixture);
        DataRow spread = fixture.Row("key");
        fixture.Lose(spread, (uint)spread.Placement.IndexOf(4));
        fixture.Lose(spread, (uint)spread.Placement.IndexOf(5));
        fixture.Report();
        await fixture.RoundAsync();
        Assert.Equal("1 2 3", string.Join(' ', fixture.Row("key").Placement.Order()));

        await fixture.CollectAsync();

        Assert.Equal(0, Redundancy.CrowdedRows(fixture.Refresh()));
        Assert.All<uint>([1, 2, 3, 4, 5], disk => Assert.Single(fixture.Stores.Rows(disk)));
        Assert.Equal(MaintenanceFixture.Bytes(Size, 1), await fixture.ReadAsync("key"));
    }

    [Fact]
    public async Task Objects_with_full_redundancy_should_move_only_after_the_hold()
    {
        await using var fixture = new MaintenanceFixture(1, 2, 7, inRing: 3);
        fixture.RaiseLevel();
        Hold(fixture);
        SetHosts(fixture, "a", "a", "b");
        await fixture.PutAsync("crowded", Size);
        SetHosts(fixture, "a", "a", "b", "c");
        string[] keys = [.. Enumerable.Range(0, 12).Select(number => $"key-{number}")];
        foreach (string key in keys)
            await fixture.PutAsync(key, Size);
        SetHosts(fixture, "a", "a", "b", "c", "d", "e", "f");
        string before = Placements();

        await fixture.CollectAsync();
        Assert.Equal((0, before), (Redundancy.CrowdedRows(fixture.Refresh()), Placements()));

        fixture.Metadata.Apply(SafetyHolds.Release(SafetyHolds.JobsName));
        await fixture.RoundAsync();
        Assert.NotEqual(before, Placements());

        string Placements() => string.Concat(keys.Select(key => fixture.Row(key).Placement));
    }

    private static void Hold(MaintenanceFixture fixture)
    {
        fixture.Restored = true;
        foreach (string name in (string[])[SafetyHolds.JobsName, SafetyHolds.ShardsName])
            fixture.Metadata.Apply(SafetyHolds.Place(name, "the metadata was restored"));
    }

    private static void SetHosts(MaintenanceFixture fixture, params string[] hostOfEachDisk)
    {
        var ring = new RingRow { DataShards = 1, ParityShards = 2 };
        ring.Members.AddRange(hostOfEachDisk.Select(
            (host, index) => new RingMember(MaintenanceFixture.Member((uint)index + 1)) { Host = host }));
        var change = new SetRing { ExpectedEpoch = fixture.Refresh().Epoch, Ring = ring };
        Assert.Equal(ResultCode.ResultOk, fixture.Metadata.Apply(new Command { SetRing = change }).Code);
        fixture.CountShapes();
    }
}
