using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class InlineSizeSpecs
{
    // Below the level of copies, even one byte is split into shards.
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1024, true)]
    public async Task Object_above_the_inline_size_should_get_shards_that_heal(int inlineBytesMax, bool asCopies)
    {
        await using var fixture = new MaintenanceFixture(4, 2, 6, inlineBytesMax: inlineBytesMax);
        if (asCopies)
        {
            fixture.RaiseLevel();
            fixture.Metadata.Apply(new() { FeatureLevel = Feature.Compression, ChangeCompression = new() { Default = true } });
            Assert.True(fixture.Refresh().Compresses(fixture.Bucket));
        }

        Assert.Null(await fixture.PutAsync("inline", inlineBytesMax));
        DataRow row = await fixture.PutAsync("shards", inlineBytesMax + 1);
        Assert.Equal(asCopies, row.Copies);
        Assert.Null(((IReplicationStore)fixture.Store).TrySeal(fixture.Bucket, new byte[inlineBytesMax + 1]));

        fixture.Lose(row, 0);
        Assert.Equal(MaintenanceFixture.Bytes(inlineBytesMax + 1, 1), await fixture.ReadAsync("shards"));
        fixture.Queue(row, 0);
        await fixture.RoundAsync();
        fixture.AssertCensus();
        Assert.Equal(MaintenanceFixture.Bytes(inlineBytesMax, 1), await fixture.ReadAsync("inline"));
    }
}
