using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Testing;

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

    [Theory]
    [InlineData("", true)]
    [InlineData("key", false)]
    public async Task Restore_should_compress_a_former_inline_object_unless_it_had_SSE_KMS(string oldKmsKey, bool isCompressed)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3, inlineBytesMax: 0);
        fixture.RaiseLevel();
        fixture.Metadata.Apply(new() { FeatureLevel = Feature.Compression, ChangeCompression = new() { Default = true } });
        fixture.Refresh();
        BucketRow bucket = fixture.Bucket;
        var put = new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = new() { Key = "k" } };
        put.Version.OldKmsKey = oldKmsKey;
        await using (var staged = new StagedInline(bucket, Compressible.Text(4000, 1)))
            await fixture.Store.PutAsync(staged, put, default);
        var head = new RestoreHead { ClusterId = $"{MaintenanceFixture.ClusterId:N}", Bucket = bucket, Version = put.Version };
        using var stream = new RestoreStream(RestoreStream.Frame(new RestoreBody()), TimeProvider.System);

        Task<CommandResult> restore = new VersionWriter(fixture.Store, fixture.Keys, head, stream, bucket)
            .WriteAsync(put.Version.Clone(), merge: false);
        await Poll.UntilAsync(
            async () => restore.IsCompleted || await stream.Client.TryAttendAsync(default), TimeSpan.FromSeconds(30));

        Assert.Equal(ResultCode.ResultOk, (await restore).Code);
        Assert.Equal(isCompressed, fixture.Row("k").IsCompressed);
    }
}
