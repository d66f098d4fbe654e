using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>
/// Rebuilding at feature level 3: in batches, the worst rows first, from a stored position, and not in maintenance.
/// </summary>
public sealed class LostDiskSpecs
{
    private static readonly MaintenanceSettings OneByOne = new() { RowsAtOnceIdle = 1, PageRows = 3 };

    [Fact]
    public async Task Rows_that_lack_two_shards_should_go_first_and_share_commands()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 2, 6);
        int partition = fixture.FullestPartition(out _);
        GiveUp(fixture, 5, 6);
        int[] lacks = [.. Rows(fixture, partition).Select(row => row.Placement.Count(id => id >= 5)).Where(n => n > 0)];
        Assert.NotEqual(lacks.OrderDescending(), lacks);

        await fixture.RoundAsync(partition);

        PlaceMany[] commands = [.. fixture.Metadata.Applied.Select(command => command.PlaceMany).OfType<PlaceMany>()];
        Assert.Equal(lacks.OrderDescending(), commands.SelectMany(many => many.Rows).Select(row => row.Places.Count));
        Assert.Equal(2, commands.Length);
    }

    [Fact]
    public async Task Another_process_should_go_on_where_the_walk_stood()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4);
        int partition = fixture.FullestPartition(out _);
        DataRow first = Rows(fixture, partition).First(row => row.Placement.Contains(4u));
        fixture.SetRing(1, 2, 3);
        fixture.Stores.Committed = _ => fixture.Time.Advance(TimeSpan.FromMinutes(2));
        await fixture.RoundAsync(partition);

        fixture.Restart();
        List<WalkData> walks = [];
        fixture.Metadata.Asked = query => walks.AddRange(query.WalkData is { } walk ? [walk] : []);
        await fixture.RoundAsync(partition);

        Assert.Equal(first.DataId, walks[0].After);
    }

    [Fact]
    public async Task Walk_should_miss_no_row_when_a_new_level_changes_its_order()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3, settings: OneByOne with { PageRows = 1 });
        for (int i = 0; i < 200; i++)
            await fixture.PutAsync($"k{i}", 4097, i);
        fixture.Insert(3);
        fixture.Stores.Committed = _ => fixture.Time.Advance(OneByOne.RoundMax * 2);
        await fixture.RoundAsync();
        Assert.Equal(StorageState.StorageHealing, fixture.Storage(3).State);

        fixture.Stores.Committed = null;
        fixture.RaiseLevel();
        await fixture.RoundAsync();

        Assert.Equal(StorageState.StorageNormal, fixture.Storage(3).State);
        fixture.AssertCensus();
    }

    [Fact]
    public async Task Disk_that_comes_and_goes_should_start_no_walk()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4, objects: 20);
        await fixture.RoundAsync();
        int walks = 0;
        fixture.Metadata.Asked = query => walks += query.WalkData is null ? 0 : 1;

        fixture.Stores.Down[2] = true;
        await fixture.RoundAsync();
        fixture.Stores.Down.Clear();
        await fixture.RoundAsync();

        Assert.Equal(0, walks);
    }

    [Fact]
    public async Task Node_in_maintenance_should_keep_its_shards_until_that_ends()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4, objects: 20);
        ulong named = fixture.Refresh().Use[4];
        await new StorageAdmin(fixture.Metadata, fixture.Time)
            .SetMaintenanceAsync(4, fixture.Time.GetUtcNow().AddHours(1), CancellationToken.None);
        GiveUp(fixture, 4);
        await fixture.RoundAsync();
        Assert.Equal(named, fixture.Refresh().Use[4]);

        fixture.Time.Advance(TimeSpan.FromHours(1));
        await fixture.RoundAsync();
        Assert.Equal(0ul, fixture.Refresh().Use[4]);
    }

    [Fact]
    public async Task Shard_should_not_be_named_on_a_disk_that_was_replaced_before_the_batch_ended()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 3, objects: 1);
        DataRow row = fixture.Row("k0");
        fixture.Lose(row, 0);
        fixture.Queue(row, 0);
        fixture.Metadata.Before = command =>
        {
            fixture.Metadata.Before = null;
            Assert.NotNull(command.PlaceMany);
            fixture.Insert(row.Placement[0]);
        };

        await fixture.RoundAsync(row.DataId[0] >> 2);

        Assert.Equal(1ul, fixture.HealBacklog());
    }

    [Fact]
    public async Task Garbage_should_not_wait_for_a_lost_disk_which_finds_its_orphans_if_it_returns()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 3, objects: 5);
        await fixture.RoundAsync();
        GiveUp(fixture, 1);
        for (int i = 0; i < 4; i++)
            fixture.Delete($"k{i}");
        fixture.Report();
        await fixture.RoundAsync();
        Assert.Equal(0ul, fixture.GarbageBacklog());

        fixture.Stores.Down.Clear();
        await fixture.RoundAsync();
        fixture.AssertCensus();
    }

    [Fact]
    public async Task Disk_without_surplus_should_be_searched_only_once_in_the_interval()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 3, objects: 5);
        await fixture.RoundAsync();
        int checks = 0;
        fixture.Metadata.Asked = query => checks += query.CheckExtents is null ? 0 : 1;

        fixture.Restart();
        fixture.Time.Advance(TimeSpan.FromDays(29));
        await fixture.RoundAsync();
        Assert.Equal(0, checks);

        fixture.Time.Advance(TimeSpan.FromDays(1));
        await fixture.RoundAsync();
        Assert.Equal(3, checks);
    }

    [Fact]
    public async Task Census_in_steps_should_come_to_the_whole_census()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 3, objects: 40);
        fixture.Lose(fixture.Row("k7"), 0);
        Task<CensusResult> CountAsync(uint? from)
            => new Census(1, fixture.Metadata, fixture.Stores, fixture.Refresh(), from) { RowsOfStep = 9 }.RunAsync(
                CancellationToken.None);

        CensusResult whole = await CountAsync(null), steps = await CountAsync(0);
        Assert.InRange(steps.Rows, 9, 20);
        while (steps.Next is { } next)
            steps = steps.Plus(await CountAsync(next));

        Assert.Equal((40, 119, 1), (steps.Rows, steps.Present, steps.Missing));
        Assert.Equal(whole.Disks, steps.Disks);
    }

    private static IList<DataRow> Rows(MaintenanceFixture fixture, int partition)
        => fixture.Metadata.Ask(new Query { WalkData = new WalkData { Partition = (uint)partition, InLanes = true } }).DataRows;

    private static void GiveUp(MaintenanceFixture fixture, params uint[] disks)
    {
        foreach (uint id in disks)
        {
            fixture.Stores.Down[id] = true;
            fixture.Parts.Away.Look(id);
        }

        fixture.Time.Advance(fixture.Parts.Settings.RelocateAfter);
    }

    // Written below level 3, so that these small objects have all their shards.
    private static async Task<MaintenanceFixture> FilledAsync(int k, int m, int storages, int objects = 200)
    {
        var fixture = new MaintenanceFixture(k, m, storages, settings: OneByOne);
        for (int i = 0; i < objects; i++)
            await fixture.PutAsync($"k{i}", 4097, i);
        fixture.RaiseLevel();
        return fixture;
    }
}
