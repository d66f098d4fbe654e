using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Tests.Maintenance;

[Trait("Tier", "Full")]
public sealed class RebalanceWorkSpecs
{
    private const int Objects = 150;

    [Fact]
    public async Task New_storage_ids_should_get_their_share_and_nothing_more_should_move()
    {
        await using MaintenanceFixture fixture = await FilledAsync(3, 2, 7, inRing: 5);
        long written = fixture.Stores.Traffic;
        fixture.SetRing(1, 2, 3, 4, 5, 6, 7);
        await fixture.RoundAsync();
        await fixture.CollectAsync();
        fixture.AssertCensus();
        int[] shards = [.. Enumerable.Range(1, 7).Select(id => fixture.Stores.Rows((uint)id).Count)];
        double even = Objects * 5 / 7.0;
        Assert.All(shards, count => Assert.InRange(count, even * 0.8, even * 1.2));
        Assert.Equal(shards[5] + shards[6], fixture.Parts.Progress.MovedShards);
        Assert.Equal(0, fixture.Parts.Progress.HealedShards);
        await ReadAllAsync(fixture);

        // Settled: another round reads rows and moves nothing.
        long before = fixture.Stores.Traffic;
        await fixture.RoundAsync();
        Assert.Equal(before, fixture.Stores.Traffic);
        Assert.True(written < before);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Old_places_of_moved_shards_should_be_freed_soon(bool movedByAnotherNode)
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 5, inRing: 3);
        TimeSpan soon = fixture.Parts.Settings.OrphanIntervalMoved;
        await fixture.RoundAsync();
        fixture.Time.Advance(soon);

        // The search in the round of the move finds the old places still held for reads.
        fixture.SetRing(1, 2, 3, 4, 5);
        await (movedByAnotherNode ? fixture.RoundElsewhereAsync() : fixture.RoundAsync());
        Assert.True(fixture.Parts.Progress.MovedShards > 0);
        Assert.Equal(0, fixture.Parts.Progress.Orphans);

        fixture.Report();
        fixture.Time.Advance(soon);
        await fixture.RoundAsync();
        fixture.AssertCensus();
    }

    [Fact]
    public async Task Drained_storage_id_should_be_emptied_and_then_removed()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 5);
        fixture.SetRing(1, 2, 3, 4);
        Assert.Equal(StorageState.StorageDraining, fixture.Storage(5).State);
        Assert.Equal(ResultCode.ResultConflict, fixture.Remove(5).Code);
        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[5]);
        fixture.Report();
        await fixture.CollectAsync();
        Assert.Empty(fixture.Stores.Rows(5));
        Assert.Equal(ResultCode.ResultOk, fixture.Remove(5).Code);
        fixture.Stores.Down[5] = true;
        fixture.AssertCensus();
        await ReadAllAsync(fixture);
    }

    [Fact]
    public async Task Full_storage_id_should_keep_its_shards_and_hold_up_no_drain()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 5);
        ulong held = fixture.Refresh().Use[1];
        fixture.Stores.Full[1] = true;
        fixture.SetRing(1, 2, 3, 4);
        await fixture.RoundAsync();
        await fixture.RoundAsync();
        Assert.Equal((held, 0UL), (fixture.Refresh().Use[1], fixture.Refresh().Use[5]));
        Assert.Equal(0, fixture.Parts.Progress.HealedShards);

        // It gets its share when it has room again.
        fixture.Stores.Full.Clear();
        fixture.Time.Advance(TimeSpan.FromMinutes(2));
        await fixture.RoundAsync();
        Assert.True(fixture.Refresh().Use[1] > held);
        await ReadAllAsync(fixture);
    }

    [Fact]
    public async Task Removal_should_wait_for_sessions_of_an_older_epoch()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        fixture.SetRing(1, 2, 3);
        await fixture.RoundAsync();
        Assert.Equal(ResultCode.ResultConflict, fixture.Remove(4).Code);
        fixture.Report();
        Assert.Equal(ResultCode.ResultOk, fixture.Remove(4).Code);
    }

    [Fact]
    public async Task Late_commit_onto_a_draining_storage_id_should_be_moved_too()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4);
        List<IStagedObject> late = [];
        for (int i = 0; i < 8; i++)
            late.Add(await fixture.Store.StageAsync(
                fixture.Bucket, new MemoryStream(MaintenanceFixture.Bytes(50_000, i)), -1, CancellationToken.None));
        fixture.SetRing(1, 2, 3);
        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[4]);
        for (int i = 0; i < late.Count; i++)
        {
            CommandResult put = await fixture.Store.PutAsync(
                late[i],
                new PutVersion { Bucket = "bucket", BucketId = fixture.Bucket.Id, Version = new VersionRow { Key = $"late{i}", Etag = "e" } },
                CancellationToken.None);
            Assert.Equal(ResultCode.ResultOk, put.Code);
        }

        Assert.NotEqual(0u, fixture.Refresh().Use[4]);
        // The first round sees only that fewer rows name the disk than before.
        await fixture.RoundAsync();
        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[4]);
        for (int i = 0; i < late.Count; i++)
            Assert.Equal(MaintenanceFixture.Bytes(50_000, i), await fixture.ReadAsync($"late{i}"));
    }

    [Fact]
    public async Task Draining_id_that_does_not_answer_should_be_rebuilt_elsewhere()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4);
        fixture.SetRing(1, 2, 3);
        fixture.Stores.Down[4] = true;
        await fixture.RoundAsync();
        fixture.Time.Advance(fixture.Parts.Settings.RelocateAfter + TimeSpan.FromSeconds(1));
        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[4]);
        Assert.True(fixture.Parts.Progress.HealedShards > 0);
        await ReadAllAsync(fixture);
    }

    [Fact]
    public async Task Dead_disk_of_a_live_node_should_be_given_up_though_it_looks_usable_between_two_refusals()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4);
        fixture.Stores.Dead[4] = true;
        for (TimeSpan passed = TimeSpan.Zero; passed < fixture.Parts.Settings.RelocateAfter; passed += TimeSpan.FromMinutes(1))
        {
            await fixture.RoundAsync();
            Assert.NotEqual(0u, fixture.Refresh().Use[4]);
            fixture.Time.Advance(TimeSpan.FromMinutes(1));
        }

        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[4]);
        await ReadAllAsync(fixture);
    }

    [Fact]
    public async Task Draining_id_whose_disk_refuses_should_be_rebuilt_elsewhere_at_once()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4);
        fixture.SetRing(1, 2, 3);
        fixture.Stores.Dead[4] = true;
        await fixture.RoundAsync();
        Assert.Equal(0u, fixture.Refresh().Use[4]);
        fixture.Report();
        Assert.Equal(ResultCode.ResultOk, fixture.Remove(4).Code);
        await ReadAllAsync(fixture);
    }

    [Fact]
    public async Task Round_should_end_in_the_middle_of_a_page_and_the_next_one_go_on_there()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4, settings: new() { RowsAtOnceIdle = 1, PageRows = 3 });
        int partition = fixture.FullestPartition(out int rows);
        fixture.SetRing(1, 2, 3);
        fixture.Metadata.Before = command =>
        {
            if (command.PlaceShards is not null)
                fixture.Time.Advance(fixture.Parts.Settings.RoundMax + TimeSpan.FromSeconds(1));
        };
        int named = fixture.Metadata.Ask(new Query { WalkData = new WalkData { Partition = (uint)partition } })
            .DataRows.Count(row => row.Placement.Contains(4u));
        Assert.InRange(named, 2, rows);
        for (int moved = 1; moved <= named; moved++)
        {
            await fixture.RoundAsync(partition);
            Assert.Equal(moved, fixture.Metadata.Applied.Count(command => command.PlaceShards is not null));
        }
    }

    [Fact]
    public async Task Target_that_is_away_for_a_moment_should_get_its_share_when_it_returns()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 4, inRing: 3);
        fixture.SetRing(1, 2, 3, 4);
        fixture.Stores.Down[4] = true;
        await fixture.RoundAsync();
        await fixture.RoundAsync();
        Assert.Empty(fixture.Stores.Rows(4));
        fixture.Stores.Down.Clear();
        await fixture.RoundAsync();
        Assert.InRange(fixture.Stores.Rows(4).Count, Objects / 2, Objects);
        await fixture.CollectAsync();
        fixture.AssertCensus();
    }

    [Theory]
    [InlineData(5000)] // in a body
    [InlineData(8239)] // in a tag
    public async Task Damaged_source_should_be_rebuilt_at_the_target_instead_of_copied(long offset)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        DataRow row = await fixture.PutAsync("key", 80_000);
        uint leaving = row.Placement[1];
        fixture.Stores.Flip(leaving, MaintenanceFixture.KeyOf(row, 1), offset);
        fixture.SetRing([.. Enumerable.Range(1, 4).Select(id => (uint)id).Where(id => id != leaving)]);
        await fixture.RoundAsync();
        DataRow moved = fixture.Row("key");
        Assert.DoesNotContain(leaving, moved.Placement);
        Assert.Equal(1, fixture.Parts.Progress.HealedShards);
        fixture.Stores.Down[moved.Placement[0]] = true;
        Assert.Equal(MaintenanceFixture.Bytes(80_000, 1), await fixture.ReadAsync("key"));
    }

    [Fact]
    public async Task Shards_should_be_readable_at_every_moment_of_a_move()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 5, inRing: 3);
        fixture.SetRing(3, 4, 5);
        Task reading = Task.CompletedTask;
        int reads = 0;
        fixture.Metadata.Before = command =>
        {
            if (command.PlaceShards is not null && reads++ % 40 == 0)
                reading = Task.WhenAll(reading, Task.Run(() => ReadAllAsync(fixture)));
        };
        await fixture.RoundAsync();
        await reading;
        Assert.True(reads > Objects / 2);
        Assert.Empty(fixture.Faults);
        await fixture.CollectAsync();
        fixture.AssertCensus();
    }

    [Fact]
    public async Task Partition_that_leaves_during_a_round_should_leave_no_moves_in_the_status()
    {
        await using MaintenanceFixture fixture = await FilledAsync(2, 1, 5, inRing: 3);
        int partition = fixture.FullestPartition(out _);
        fixture.SetRing(1, 2, 3, 4, 5);
        fixture.Metadata.Asked = query =>
        {
            if (query.WalkData is not null)
                fixture.HandOver(partition);
        };

        await fixture.RoundAsync(partition);

        Assert.Empty(fixture.Parts.Progress.MovesLeft);
    }

    private static async Task<MaintenanceFixture> FilledAsync(int k, int m, int storages, int inRing = 0, MaintenanceSettings? settings = null)
    {
        var fixture = new MaintenanceFixture(k, m, storages, inRing, settings: settings);
        for (int i = 0; i < Objects; i++)
            await fixture.PutAsync($"k{i}", 4097 + (i * 100), i);
        return fixture;
    }

    private static async Task ReadAllAsync(MaintenanceFixture fixture)
    {
        for (int i = 0; i < Objects; i++)
            Assert.Equal(MaintenanceFixture.Bytes(4097 + (i * 100), i), await fixture.ReadAsync($"k{i}"));
    }
}
