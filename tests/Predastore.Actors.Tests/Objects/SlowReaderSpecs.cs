using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>What a download holds for a client that does not take it.</summary>
public sealed class SlowReaderSpecs
{
    private const int BodyBytes = 5_000_001;
    private const int LargePiece = 512 << 10;

    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    [Theory]
    [InlineData(400_000)]
    [InlineData(BodyBytes)]
    public async Task Client_that_takes_nothing_should_hold_no_piece_and_get_every_byte_when_it_goes_on(int bytes)
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        byte[] body = Noise.Bytes(bytes, 1);
        DataRow stored = await fixture.StoreAsync(body);
        await using ObjectReader reader = fixture.Open(stored);
        await reader.StartAsync(0, body.Length, CancellationToken.None);
        Assert.False(AllFree(fixture));
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: PacedOutput.SliceBytes, resumeWriterThreshold: 1));
        Task copy = CopyAsync(reader, pipe.Writer);

        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(PacedOutput.PieceTime / 10);
            return AllFree(fixture);
        });
        Assert.False(copy.IsCompleted);
        int readBefore = fixture.Shards.Reads.Values.Sum();
        using var got = new MemoryStream();
        await pipe.Reader.CopyToAsync(got).WaitAsync(Patience);
        await copy.WaitAsync(Patience);

        Assert.Equal(body, got.ToArray());

        // Small pieces until it has taken as much as one large one, at once, and large ones again.
        int small = (Math.Min(bytes, LargePiece) / ObjectReader.SmallPieceBytes) + 2;
        Assert.InRange(fixture.Shards.Reads.Values.Sum() - readBefore, small - 8, (2 * small) + (2 * bytes / LargePiece) + 4);
        Assert.True(AllFree(fixture));
    }

    [Theory]
    [InlineData(0, 0, BodyBytes)]
    [InlineData(0, 70_001, 3_000_000)]
    [InlineData(1, 12_345, 4_000_000)]
    public async Task Downloads_that_find_no_place_should_read_small_pieces_and_be_right(int places, int offset, int length)
    {
        await using var fixture = new StreamFixture(3, 2, 5) { Pieces = new Permits(places), Beginnings = new Permits(places) };
        byte[] body = Noise.Bytes(BodyBytes, 2);
        DataRow stored = await fixture.StoreAsync(body);
        int before = fixture.Shards.Reads.Values.Sum();

        Assert.Equal(body[offset..(offset + length)], await fixture.ReadAsync(stored, offset, length).WaitAsync(Patience));

        int reads = fixture.Shards.Reads.Values.Sum() - before;
        int small = (length - LargePiece) / ObjectReader.SmallPieceBytes;
        if (places == 0)
            Assert.InRange(reads, small, 3 * small);
        else
            Assert.InRange(reads, 1, small - 1);
    }

    [Fact]
    public async Task Cancelled_download_of_a_slow_client_should_give_everything_back()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        byte[] body = Noise.Bytes(BodyBytes, 3);
        DataRow stored = await fixture.StoreAsync(body);
        using var cancel = new CancellationTokenSource();
        await using (ObjectReader reader = fixture.Open(stored))
        {
            await reader.StartAsync(0, body.Length, cancel.Token);
            var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 2 * LargePiece, resumeWriterThreshold: LargePiece));
            Task copy = reader.CopyToAsync(pipe.Writer, cancel.Token);

            // The first piece, and the one that is stuck half-way, of two shards each.
            await ScriptedMetadata.UntilAsync(
                () => fixture.Shards.Reads.Values.Sum() >= 2 * 2 && fixture.Shards.OpenReads == 0);
            Assert.False(AllFree(fixture));
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copy.WaitAsync(Patience));
        }

        Assert.True(AllFree(fixture));
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(0, false)]
    public async Task Download_should_last_for_at_most_six_hours(int secondsOver, bool completes)
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time) };
        byte[] body = Noise.Bytes(400_000, 5);
        DataRow stored = await fixture.StoreAsync(body);
        await using ObjectReader reader = fixture.Open(stored);
        await reader.StartAsync(0, body.Length, CancellationToken.None);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 2, resumeWriterThreshold: 1));
        Task copy = CopyAsync(reader, pipe.Writer);

        time.Advance(TimeSpan.FromHours(6) + TimeSpan.FromSeconds(secondsOver));

        if (!completes)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copy.WaitAsync(Patience));
            return;
        }

        using var got = new MemoryStream();
        await Task.WhenAll(copy, pipe.Reader.CopyToAsync(got)).WaitAsync(Patience);
        Assert.Equal(body, got.ToArray());
    }

    [Fact]
    public async Task Only_as_many_stalled_clients_as_there_are_permits_should_hold_a_large_slice()
    {
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(new FakeTimeProvider()), LargeSlices = new Permits(1) };
        DataRow stored = await fixture.StoreAsync(Noise.Bytes(BodyBytes, 4));
        using var cancel = new CancellationTokenSource();
        List<Task> copies = [];
        await using ObjectReader first = fixture.Open(stored), second = fixture.Open(stored);
        foreach ((ObjectReader reader, int held) in new[] { (first, PacedOutput.LargeSliceBytes), (second, PacedOutput.SliceBytes) })
        {
            await reader.StartAsync(0, BodyBytes, cancel.Token);
            var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 2, resumeWriterThreshold: 1));
            copies.Add(reader.CopyToAsync(pipe.Writer, cancel.Token));
            Assert.Equal(held, (await pipe.Reader.ReadAsync().AsTask().WaitAsync(Patience)).Buffer.Length);
        }

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(copies).WaitAsync(Patience));
        Assert.NotNull(fixture.LargeSlices.TryTake(1));
    }

    private static async Task CopyAsync(ObjectReader reader, PipeWriter output)
    {
        await reader.CopyToAsync(output, CancellationToken.None);
        await output.CompleteAsync();
    }

    private static bool AllFree(StreamFixture fixture)
    {
        using IDisposable? pieces = fixture.Pieces.TryTake(StreamFixture.Machine.DownloadPieces);
        using IDisposable? beginnings = fixture.Beginnings.TryTake(StreamFixture.Machine.DownloadBeginnings);
        using IDisposable? streams = fixture.Streams.TryTake(StreamFixture.Machine.DownloadStreams);
        using IDisposable? prefetches = fixture.Prefetches.TryTake(StreamFixture.Machine.DownloadPrefetches);
        return pieces is not null && prefetches is not null && beginnings is not null && streams is not null;
    }
}
