using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Metadata;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class ExtentCheckSpecs : ThreeDiskSpecs
{
    [Fact]
    public async Task Whole_shard_should_pass_and_a_damaged_one_should_be_queued_for_heal()
    {
        DataRow whole = await Fixture.PutAsync("whole", 60_000);
        DataRow bad = await Fixture.PutAsync("bad", 60_000, 2);
        Fixture.Stores.Flip(2, MaintenanceFixture.KeyOf(bad, (uint)bad.Placement.IndexOf(2)), 9000);
        Assert.Equal(ExtentVerdict.Whole, Verify(Fixture, whole));
        Assert.Equal(0u, Fixture.HealBacklog());
        Assert.Equal(ExtentVerdict.Damaged, Verify(Fixture, bad));
        Assert.Equal(1u, Fixture.HealBacklog());
        await Fixture.RoundAsync();
        Assert.Equal(ExtentVerdict.Whole, Verify(Fixture, bad));
    }

    [Fact]
    public async Task Shard_of_rewritten_data_should_be_known_by_its_new_hash()
    {
        Fixture.Stores.Down[2] = true;
        await Fixture.PutAsync("key", 60_000);
        Fixture.Stores.Down.Clear();
        await Fixture.RoundAsync();
        DataRow rewritten = Fixture.Row("key");
        Assert.NotEqual(rewritten.DataId, rewritten.ObjectHash);
        Assert.Equal(ExtentVerdict.Whole, Verify(Fixture, rewritten));
    }

    [Fact]
    public async Task Shard_that_nobody_names_should_not_pass_and_not_be_queued()
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        Fixture.Delete("key");
        Assert.Equal(ExtentVerdict.Damaged, Verify(Fixture, row));
        Assert.Equal(0u, Fixture.HealBacklog());
    }

    [Fact]
    public async Task Shard_should_be_unknown_while_the_metadata_group_does_not_answer()
    {
        DataRow row = await Fixture.PutAsync("key", 60_000);
        Fixture.Metadata.Asked = _ => throw new StoreException(StoreFailure.Unavailable, "no leader");
        Assert.Equal(ExtentVerdict.Unknown, Verify(Fixture, row));
        Fixture.Metadata.Asked = null;
        Assert.Equal(ExtentVerdict.Whole, Verify(Fixture, row));
    }

    private static ExtentVerdict Verify(MaintenanceFixture fixture, DataRow row)
    {
        using ShardReader reader = fixture.Stores[2].TryOpenRead(MaintenanceFixture.KeyOf(row, (uint)row.Placement.IndexOf(2)))!;
        return new ExtentCheck(fixture.Parts, 2, NullLogger.Instance).Verify(reader.Row.Shard, reader);
    }
}
