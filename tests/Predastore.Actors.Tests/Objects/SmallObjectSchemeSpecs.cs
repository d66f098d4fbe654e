using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class SmallObjectSchemeSpecs
{
    private const int Largest = UploadLimits.CopiesBytesDefault;

    [Theory]
    [InlineData(Largest, Feature.Copies, Largest, true)]
    [InlineData(Largest + 1, Feature.Copies, Largest, false)]
    [InlineData(5000, Feature.Copies - 1, Largest, false)]
    [InlineData(5000, Feature.Copies, 0, false)]
    public async Task Only_a_small_object_of_an_upgraded_cluster_should_be_copies(int bytes, uint level, int setting, bool copies)
    {
        await using var fixture = new StreamFixture(4, 2, 6, new UploadLimits { CopiesBytesMax = setting }, level: level);
        byte[] body = Noise.Bytes(bytes, 1);

        await using StagedShards staged = await UploadAsync(fixture, body);

        Assert.Equal((copies ? 1u : 4u, 2u), (staged.Row.DataShards, staged.Row.ParityShards));
        Assert.Equal((copies, false), (staged.Row.Copies, staged.Narrow));
        Assert.Equal(copies ? 3 : 6, fixture.Shards.Keys.Count);
        fixture.Shards.Down[staged.Row.Placement[0]] = fixture.Shards.Down[staged.Row.Placement[1]] = true;
        Assert.Equal(body[10..], await fixture.ReadAsync(staged.Row, 10, bytes - 10));
    }

    [Fact]
    public async Task Copy_on_this_node_should_be_the_only_one_that_is_read()
    {
        await using var fixture = new StreamFixture(1, 2, 3, level: Feature.Copies);
        for (int i = 0; i < 10; i++)
        {
            byte[] body = Noise.Bytes(50_000, i);
            await using StagedShards staged = await UploadAsync(fixture, body);
            using DataReader reader = new(
                fixture.Shards, staged.Row, fixture.Keys.Unwrap(fixture.Bucket, staged.Row.Keys),
                new HedgeDelay(new Microsoft.Extensions.Time.Testing.FakeTimeProvider()), static _ => { });
            using PlainPiece piece = await reader.ReadAsync(100, 20_000, default);
            Assert.Equal(body[100..20_100], StreamFixture.BytesOf(piece));
        }

        Assert.Equal([KeyValuePair.Create(1u, 10)], fixture.Shards.Reads);
    }

    [Fact]
    public async Task Copies_should_need_no_rewrite_because_a_node_was_away()
    {
        await using var fixture = new StreamFixture(2, 1, 3, level: Feature.Copies);
        fixture.Shards.Suspects[2] = true;

        await using StagedShards staged = await UploadAsync(fixture, new byte[5000]);

        Assert.False(staged.Narrow);
        Assert.Equal([1u, 3u], staged.Row.Placement.Order().ToArray());
    }

    private static Task<StagedShards> UploadAsync(StreamFixture fixture, byte[] body)
        => fixture.Uploader.UploadAsync(fixture.Bucket, new MemoryStream(body), body.Length, default);
}
