using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class LossCheckSpecs : IAsyncLifetime, IAsyncDisposable
{
    private const int Size = 300_000;

    private readonly MaintenanceFixture _fixture = new(2, 1, 5, inRing: 3);
    private DataRow _row = null!;

    private DamageCounts Counts => DamageCounts.Of(_fixture.Metadata.Ask(new() { GetCluster = new() }));

    public async Task InitializeAsync()
    {
        _fixture.RaiseLevel();
        _fixture.Metadata.HasNews = true;
        _row = await _fixture.PutAsync("key", Size);
    }

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task Failed_heal_should_find_the_loss_and_then_cost_nothing_until_the_data_may_be_back()
    {
        _fixture.Lose(_row, 0);
        Flip(1, fragment: 3);
        _fixture.Queue(_row, 0);
        Assert.Equal(new DamageCounts(1, 0, 0), Counts);
        await _fixture.RoundAsync();
        Assert.Equal((new DamageCounts(0, 1, 0), 0UL), (Counts, _fixture.HealBacklog()));

        await _fixture.RoundAsync();
        long traffic = _fixture.Stores.Traffic;
        _fixture.Time.Advance(LossRecheck.Interval / 2);
        await _fixture.RoundAsync();
        Assert.Equal(traffic, _fixture.Stores.Traffic);
        await _fixture.RoundAsync(_row.DataId[0] >> 2);
        Assert.True(_fixture.IsSettled(_row.DataId[0] >> 2));

        Flip(1, fragment: 3);
        _fixture.Time.Advance(LossRecheck.Interval / 2);
        await _fixture.RoundAsync();
        await _fixture.RoundAsync();
        Assert.Equal(new DamageCounts(0, 0, 0), Counts);
        _fixture.AssertCensus();
    }

    [Fact]
    public async Task Shards_that_are_damaged_in_different_fragments_should_be_healed_and_not_lost()
    {
        Flip(0, fragment: 1);
        Flip(1, fragment: 2);
        Flip(2, fragment: 3);
        _fixture.Queue(_row, 0, 1, 2);
        Assert.Equal(LossFinding.Readable, await CheckAsync());
        await _fixture.RoundAsync();
        Assert.Equal(new DamageCounts(0, 0, 0), Counts);
        Assert.Equal(MaintenanceFixture.Bytes(Size, 1), await _fixture.ReadAsync("key"));
    }

    [Fact]
    public async Task Loss_should_be_found_although_no_disk_has_room_for_a_rebuilt_shard()
    {
        Flip(0, fragment: 1);
        Flip(1, fragment: 1);
        _fixture.Queue(_row, 0, 1);
        var keeper = new RowKeeper(_fixture.Parts with { IsFull = _ => true }, NullLogger.Instance);
        var heal = new RowTask(
            _row.DataId, 0, async turn => (await keeper.HealAsync(turn, _fixture.Bucket, [0, 1], true, turn.Cancel)).Done);
        await RowBatch.RunAsync(_fixture.Parts, [heal], _fixture.Time.GetTimestamp(), CancellationToken.None);
        Assert.Equal(1, Counts.Lost);
    }

    [Fact]
    public async Task Offline_disk_should_count_only_once_it_has_left_the_ring_and_stayed_away()
    {
        uint offline = _row.Placement[1];
        _fixture.Lose(_row, 0);
        _fixture.Queue(_row, 0);
        _fixture.Stores.Down[offline] = true;
        await RoundsAfterAsync(TimeSpan.FromDays(1));
        Assert.Equal(0, Counts.Lost);

        _fixture.SetRing([.. _row.Placement.Except([offline]), 4]);
        _fixture.CountShapes();
        await RoundsAfterAsync(HealBackoff.PauseMax);
        Assert.Equal(1, Counts.Lost);
        Assert.Single(_fixture.Metadata.Applied, command => command.ChangeLoss is not null);
        Assert.Equal(LossFinding.NeedsOfflineDisk, await CheckAsync());
        Assert.Equal(LossFinding.Lost, await CheckAsync(abandonsDisks: true));

        _fixture.Stores.Down.Clear();
        await RoundsAfterAsync(HealBackoff.PauseMax);
        Assert.Equal(0, Counts.Lost);
        Assert.Equal(MaintenanceFixture.Bytes(Size, 1), await _fixture.ReadAsync("key"));
    }

    [Fact]
    public async Task Data_without_enough_shards_should_be_lost_whatever_an_offline_disk_has()
    {
        _fixture.Lose(_row, 0);
        _fixture.Lose(_row, 1);
        _fixture.Stores.Down[_row.Placement[2]] = true;
        Assert.Equal(LossFinding.Lost, await CheckAsync());
    }

    [Fact]
    public async Task Shard_that_recovered_metadata_expects_elsewhere_should_prevent_giving_up()
    {
        _fixture.Lose(_row, 0);
        var older = new PlaceShards { DataId = _row.DataId, Generation = 1 };
        older.Places.Add(new ShardPlace { Shard = 1, StorageId = 4 });
        _fixture.Metadata.Apply(new() { PlaceShards = older });
        _fixture.Metadata.Apply(SafetyHolds.Place(SafetyHolds.ShardsName, "restored"));
        _fixture.Refresh();
        Assert.Equal(LossFinding.Misplaced, await CheckAsync());
        _fixture.Lose(_row, 2);
        Assert.Equal(LossFinding.Lost, await CheckAsync());
    }

    [Fact]
    public async Task Key_that_cannot_be_unwrapped_should_prove_no_loss()
    {
        BucketRow other = _fixture.NewBucket("other");
        var check = new LossCheck(_fixture.Parts, NullLogger.Instance);
        Assert.Null(await check.ReadAsync(_row, other, _fixture.Metadata.Index, _ => false, CancellationToken.None));
    }

    [Fact]
    public async Task Consistency_check_should_not_be_exact_with_known_corruption()
    {
        Flip(0, fragment: 1);
        Flip(1, fragment: 1);
        _fixture.Queue(_row, 0);
        await _fixture.RoundAsync();
        CensusResult census =
            await new Census(1, _fixture.Metadata, _fixture.Stores, _fixture.Refresh()).RunAsync(CancellationToken.None);
        Assert.Equal((false, 2, 1), (census.Complete, census.Wrong, census.Lost));
        Assert.Equal([Convert.ToHexStringLower(_row.ObjectHash.Span)], census.Hashes);
    }

    private void Flip(uint shard, int fragment) => _fixture.Stores.Flip(
        _row.Placement[(int)shard], MaintenanceFixture.KeyOf(_row, shard), FragmentLayout.OffsetOf(fragment) + 100);

    private async Task RoundsAfterAsync(TimeSpan time)
    {
        for (int round = 0; round < 3; round++)
        {
            await _fixture.RoundAsync();
            _fixture.Time.Advance(time);
        }
    }

    private async Task<LossFinding> CheckAsync(bool abandonsDisks = false)
    {
        LossInspector inspector = await LossInspector.OpenAsync(_fixture.Parts, NullLogger.Instance, CancellationToken.None);
        return (await inspector.CheckAsync(new() { DataId = _row.DataId }, abandonsDisks, CancellationToken.None)).Finding;
    }
}
