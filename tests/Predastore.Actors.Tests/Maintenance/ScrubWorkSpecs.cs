using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class ScrubWorkSpecs : ThreeDiskSpecs
{
    private readonly MemoryDisk _disk = new();

    public ScrubWorkSpecs() => _disk.CreateDirectory("/scrub");

    [Theory]
    [InlineData(0)]        // header
    [InlineData(19)]       // format
    [InlineData(40)]       // body
    [InlineData(8239)]     // tag
    [InlineData(8240)]     // second fragment
    public async Task Flipped_bit_anywhere_in_a_shard_should_be_found_and_healed_without_a_read(long offset)
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        for (int i = 0; i < 10; i++)
            await Fixture.PutAsync($"k{i}", 20_000, i);
        Fixture.Stores.Flip(row.Placement[1], MaintenanceFixture.KeyOf(row, 1), offset);
        ScrubWork scrub = Scrub(Fixture, row.Placement[1]);
        await PassAsync(scrub, Fixture);
        Assert.Equal((1ul, 11ul), (scrub.State.LastFaults, scrub.State.LastShards));
        Assert.Equal(1u, Fixture.HealBacklog());
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
        scrub.BeginNow();
        await PassAsync(scrub, Fixture);
        Assert.Equal(0ul, scrub.State.LastFaults);
    }

    [Fact]
    public async Task Shard_that_a_row_names_and_the_disk_lacks_should_be_queued_as_missing()
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        Fixture.Lose(row, 2);
        ScrubWork scrub = Scrub(Fixture, row.Placement[2]);
        await PassAsync(scrub, Fixture);
        Assert.Contains(Fixture.Metadata.Applied, command => command.QueueHeal?.Reason == "missing");
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public async Task Flipped_bit_of_an_extent_header_should_be_found_before_a_rebuild_of_the_index_needs_it()
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        Fixture.Stores.FlipHeader(row.Placement[0], MaintenanceFixture.KeyOf(row, 0), 70, 3);
        ScrubWork scrub = Scrub(Fixture, row.Placement[0]);
        await PassAsync(scrub, Fixture);
        Assert.Equal(1ul, scrub.State.LastFaults);
        await Fixture.RoundAsync();
        scrub.BeginNow();
        await PassAsync(scrub, Fixture);
        Assert.Equal(0ul, scrub.State.LastFaults);
    }

    [Fact]
    public async Task Shard_of_another_write_in_its_place_should_be_found()
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        Fixture.Lose(row, 0);
        var put = new Predastore.Shards.Protocol.PutShardRequest(
            MaintenanceFixture.KeyOf(row, 0).ObjectHash, 0, row.WriteId, Guid.NewGuid(), 2, 1, row.Placement[0], -1);
        byte[] other = Fixture.Stores.Bytes(row.Placement[1], MaintenanceFixture.KeyOf(row, 1))!;
        await using (Predastore.Shards.Protocol.IShardSink sink = await Fixture.Stores.BeginPutAsync(put, CancellationToken.None))
        {
            await sink.WriteAsync(other, CancellationToken.None);
            await sink.CommitAsync(other.Length, 0, CancellationToken.None);
        }

        ScrubWork scrub = Scrub(Fixture, row.Placement[0]);
        await PassAsync(scrub, Fixture);
        Assert.Equal(1ul, scrub.State.LastFaults);
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public async Task Pass_that_is_requested_during_the_first_step_of_another_should_read_all_shards_again()
    {
        DataRow[] rows = [await Fixture.PutAsync("first", 60_000), await Fixture.PutAsync("second", 6 << 20)];
        uint disk = rows[0].Placement[0];
        ScrubWork scrub = Scrub(Fixture, disk);

        // The second shard exceeds the rate of the scrub, so the step waits for the clock.
        Task<bool> step = scrub.StepAsync(CancellationToken.None);
        await Poll.UntilAsync(() => scrub.State.Shards == 1, TimeSpan.FromSeconds(30));
        Fixture.Stores.Flip(disk, MaintenanceFixture.KeyOf(rows[0], 0), 40);
        scrub.BeginNow();
        await Fixture.FinishAsync(step);
        await PassAsync(scrub, Fixture);

        Assert.Equal(1ul, scrub.State.LastFaults);
    }

    [Fact]
    public async Task Restart_should_go_on_where_the_pass_stood()
    {
        for (int i = 0; i < 40; i++)
            await Fixture.PutAsync($"k{i}", 5000, i);
        ScrubWork first = Scrub(Fixture, 2);
        for (int i = 0; i < 3; i++)
        {
            Fixture.Time.Advance(TimeSpan.FromSeconds(30));
            Assert.True(await first.StepAsync(CancellationToken.None));
        }

        ScrubWork second = Scrub(Fixture, 2);
        Assert.True(second.State.Running);
        Assert.Equal(18ul, second.State.Shards);
        await PassAsync(second, Fixture);
        Assert.Equal(40ul, second.State.LastShards);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pass_should_follow_shards_that_compaction_moves_and_skip_newer_ones(bool restarts)
    {
        DataRow dead = await Fixture.PutAsync("dead", 60_000), row = await Fixture.PutAsync("key", 20_000);
        Fixture.Stores.Flip(2, MaintenanceFixture.KeyOf(row, (uint)row.Placement.IndexOf(2)), 500);
        Fixture.Lose(dead, (uint)dead.Placement.IndexOf(2));
        Fixture.Stores.Reopen(2, () => { });
        ScrubWork scrub = Scrub(Fixture, 2);
        scrub.BeginNow();
        scrub = restarts ? Scrub(Fixture, 2) : scrub;
        for (int i = 0; i < 10; i++)
            await Fixture.PutAsync($"new{i}", 5000, i);
        Assert.True(Fixture.Stores[2].CompactStep(1 << 20).CopiedBytes > 0);

        await PassAsync(scrub, Fixture);

        Assert.Equal(1ul, scrub.State.LastShards);
        Assert.Contains(Fixture.Metadata.Applied, command => command.QueueHeal?.Reason == "damaged");
    }

    [Fact]
    public async Task Damaged_cursor_should_only_begin_the_pass_again()
    {
        await Fixture.PutAsync("key", 5000);
        ScrubWork scrub = Scrub(Fixture, 1);
        await PassAsync(scrub, Fixture);
        Assert.NotEqual(0, Cursor.Read().EndedMs);
        _disk.FlipBit("/scrub/scrub", 77);
        Assert.Equal(0, Cursor.Read().EndedMs);
    }

    [Fact]
    public async Task Every_fragment_should_be_opened_within_the_period()
    {
        await Fixture.PutAsync("key", 5000);
        ScrubWork scrub = Scrub(Fixture, 1);
        await PassAsync(scrub, Fixture);
        Assert.False(await scrub.StepAsync(CancellationToken.None));
        Fixture.Time.Advance(Fixture.Parts.Settings.ScrubPeriod / 2);
        Assert.True(await scrub.StepAsync(CancellationToken.None));

        // The rate brings the largest disk that the bound allows through in less than the other half.
        long bytes = Fixture.Parts.Settings.ScrubBytesPerSecondMax * (long)(Fixture.Parts.Settings.ScrubPeriod.TotalSeconds / 2);
        Assert.True(bytes > 8L << 40);
    }

    [Fact]
    public async Task What_a_disk_that_is_being_healed_has_not_got_yet_should_be_left_to_its_heal()
    {
        await Fixture.PutAsync("key", 5000);
        Fixture.Insert(2);
        Fixture.Refresh();
        await PassAsync(Scrub(Fixture, 2), Fixture);
        Assert.Equal(0u, Fixture.HealBacklog());
    }

    [Fact]
    public async Task Damage_on_a_disk_that_is_being_healed_should_be_found()
    {
        Fixture.Insert(2);
        DataRow damaged = await Fixture.PutAsync("key", 60_000);
        DataRow missing = await Fixture.PutAsync("other", 60_000);
        Fixture.Stores.Flip(2, MaintenanceFixture.KeyOf(damaged, (uint)damaged.Placement.IndexOf(2)), 500);
        Fixture.Lose(missing, (uint)missing.Placement.IndexOf(2));

        // Of a partition that is healed already everything has to be there.
        CommandResult healed = Fixture.Metadata.Apply(new Command
        {
            HealedPartition = new HealedPartition
            {
                StorageId = 2, Renewed = Fixture.Storage(2).Renewed, Partition = (uint)missing.DataId[0] >> 2,
            },
        });
        Assert.Equal(ResultCode.ResultOk, healed.Code);
        Assert.Equal(StorageState.StorageHealing, Fixture.Storage(2).State);
        ScrubWork scrub = Scrub(Fixture, 2);
        await PassAsync(scrub, Fixture);
        Assert.Equal((2ul, 2u), (scrub.State.LastFaults, Fixture.HealBacklog()));
        await Fixture.RoundAsync();
        Fixture.AssertCensus();
    }

    [Fact]
    public void Position_should_not_be_written_into_a_bare_mount_point()
    {
        var cursor = new CursorFile<ScrubState>(_disk, "/scrub", ScrubWork.FileName) { NeedsIdentity = true };
        Assert.Throws<IOException>(() => cursor.Write(new ScrubState { Shards = 1 }));
        Assert.Empty(_disk.List("/scrub"));

        _disk.ReplaceFile($"/scrub/{IdentityFile.Name}", []);
        cursor.Write(new ScrubState { Shards = 2 });
        Assert.Equal(2ul, cursor.Read().Shards);
    }

    private CursorFile<ScrubState> Cursor => new(_disk, "/scrub", ScrubWork.FileName);

    private ScrubWork Scrub(MaintenanceFixture fixture, uint storageId) => new(
        fixture.Parts, storageId, fixture.Stores[storageId], Cursor, NullLogger.Instance);

    private static async Task PassAsync(ScrubWork scrub, MaintenanceFixture fixture)
    {
        do
            await fixture.StepAsync(scrub);
        while (scrub.State.Running);
    }
}
