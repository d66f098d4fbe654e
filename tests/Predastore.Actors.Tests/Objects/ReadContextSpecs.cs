using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>The bounds that downloads share. Each disk is on its own node, and disk 1 is local.</summary>
public sealed class ReadContextSpecs
{
    [Fact]
    public async Task Hundreds_of_downloads_should_stream_from_eleven_hosts()
    {
        const int Downloads = 300, Piece = 512 << 10;
        await using var fixture = new StreamFixture(8, 3, 11, level: Feature.ManyShardsPerPeer)
        {
            Hedge = new HedgeDelay(new FakeTimeProvider()),
        };
        await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(2 * Piece, 1));
        ObjectReader[] readers = [.. Enumerable.Range(0, Downloads).Select(_ => fixture.Open(staged.Row))];

        foreach (ObjectReader reader in readers)
            await reader.StartAsync(0, 2 * Piece, default);

        Assert.Equal(8 * Downloads, fixture.Shards.Ranges.Count(range => !range.IsDisposed));
        foreach (ObjectReader reader in readers)
            await reader.DisposeAsync();
    }

    [Theory]
    [InlineData(Feature.ManyShardsPerPeer - 1, 64)]
    [InlineData(Feature.ManyShardsPerPeer, 1024)]
    public async Task Streams_should_be_bounded_for_each_peer_and_in_total(uint level, int perPeer)
    {
        await using var fixture = new StreamFixture(2, 1, 3, level: level) { Streams = new Permits(perPeer + 10) };

        List<IDisposable> first = TakeAll(2);
        Assert.Equal((perPeer, 10), (first.Count, TakeAll(3).Count));
        first.ForEach(permit => permit.Dispose());
        Assert.Equal(perPeer - 10, TakeAll(3).Count);

        List<IDisposable> TakeAll(uint disk)
            => [.. Enumerable.Range(0, 2000).Select(_ => fixture.Context.TryStream(disk)).OfType<IDisposable>()];
    }

    [Theory]
    [InlineData(2, 1, 0)]
    [InlineData(32, 31, 15)]
    public void Cores_should_be_divided_by_the_recent_peak_of_downloads(int count, int alone, int shared)
    {
        var time = new FakeTimeProvider();
        var cores = new DownloadCores(count, time);
        cores.Enter();
        Assert.Equal(alone, cores.SpareForEach());
        cores.Enter();
        Assert.Equal(shared, cores.SpareForEach());
        cores.Leave();
        Assert.Equal(shared, cores.SpareForEach());
        time.Advance(DownloadCores.PeakTime);
        Assert.Equal(alone, cores.SpareForEach());
    }
}
