using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>Read-ahead, and decryption straight into the response. The clock stands still, so nothing is late or slow.</summary>
public sealed class PiecePrefetcherSpecs
{
    private const int Piece = 512 << 10;

    private static readonly TimeSpan Timeout = WaitLimit.Seconds(60);
    private static readonly byte[] Body = Noise.Bytes(4 * PieceListSpecs.PartBytes, 1);

    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(0, 2, 2)]
    [InlineData(9, 1, 2)]
    [InlineData(9, 2, 3)]
    [InlineData(2, 32, 4)]
    [InlineData(9, 32, 6)]
    public async Task Pieces_should_be_read_ahead_only_with_permits_and_spare_cores(int permits, int cores, int reads)
    {
        await using StreamFixture fixture = Fixture(1, 0, permits, cores);
        QueryResult version = await PieceListSpecs.VersionAsync(fixture, Body);
        await using var reader = new ObjectReader(fixture.Context, version, fixture.Session, fixture.Session.BeginRead());
        await reader.StartAsync(0, Body.Length, default);
        using var cancel = new CancellationTokenSource();

        // The client stalls in the second piece, which ends the first part.
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: Piece + 1, resumeWriterThreshold: 1));
        Task copy = reader.CopyToAsync(pipe.Writer, cancel.Token);
        await Poll.UntilAsync(() => fixture.Shards.Reads[1] >= reads, Timeout);
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copy.WaitAsync(Timeout));
        Assert.Equal(reads, fixture.Shards.Reads[1]);
        Assert.NotNull(fixture.Prefetches.TryTake(permits));
        Assert.NotNull(fixture.Pieces.TryTake(StreamFixture.Machine.DownloadPieces));
    }

    // With the parity shard on the local disk, every piece is reconstructed.
    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 1)]
    [InlineData(0, 2)]
    [InlineData(2, 2)]
    [InlineData(0, 32)]
    [InlineData(2, 32)]
    public async Task Damage_in_a_later_piece_should_be_reported_and_replaced_from_other_shards(int localShard, int cores)
    {
        await using StreamFixture fixture = Fixture(2, 1, permits: 9, cores);
        DataRow row;
        do
            row = await fixture.StoreAsync(Body);
        while (row.Placement[localShard] != 1);
        Damage(fixture, row, localShard, fragment: 75);

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length).WaitAsync(Timeout));

        ShardFault fault = Assert.Single(fixture.Faults);
        Assert.Equal((localShard, 75L, FragmentFault.Tag), (fault.Shard, fault.Fragment, fault.Fault));
    }

    // A slice has 4 fragments. A piece has 64, and fails as a whole if another core decrypts it.
    [Theory]
    [InlineData(2, 75, 72)]
    [InlineData(2, 139, 136)]
    [InlineData(32, 139, 128)]
    public async Task Damage_in_the_only_copy_should_end_the_response_before_the_damaged_slice(int cores, int damaged, int sent)
    {
        await using StreamFixture fixture = Fixture(1, 0, permits: 9, cores);
        DataRow row = await fixture.StoreAsync(Body);
        Damage(fixture, row, 0, damaged);
        await using ObjectReader reader = fixture.Open(row);
        await reader.StartAsync(0, Body.Length, default);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));

        var error = await Assert.ThrowsAsync<StoreException>(() => reader.CopyToAsync(pipe.Writer, default).WaitAsync(Timeout));

        await pipe.Writer.CompleteAsync();
        Assert.Equal(StoreFailure.Damaged, error.Failure);
        Assert.Equal(Body[..(sent * FragmentLayout.BodyBytesMax)], (await pipe.Reader.ReadAsync()).Buffer.ToArray());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(32)]
    public async Task Unaligned_ranges_should_be_reconstructed_without_three_data_shards(int cores)
    {
        await using StreamFixture fixture = Fixture(8, 3, permits: 9, cores);
        DataRow row = await fixture.StoreAsync(Body);
        row.Missing.Add([0, 3, 7]);

        foreach ((int from, int to) in new[] { (0, Body.Length), (70_001, Body.Length - 5), (190_000, 200_001) })
        {
            byte[] read = await fixture.ReadAsync(row, from, to - from).WaitAsync(Timeout);
            Assert.True(Body.AsSpan(from..to).SequenceEqual(read));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Next_part_should_be_opened_once_and_megabytes_before_it_is_needed(bool clientLeaves)
    {
        await using StreamFixture fixture = Fixture(1, 0, permits: 1, cores: 1);
        byte[] body = Noise.Bytes(20 * Piece, 2);
        QueryResult version = await PieceListSpecs.VersionAsync(fixture, body, partBytes: 10 * Piece);
        await using var reader = new ObjectReader(fixture.Context, version, fixture.Session, fixture.Session.BeginRead());
        await reader.StartAsync(0, body.Length - 7, default);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 3 * Piece, resumeWriterThreshold: 1));

        Task copy = reader.CopyToAsync(pipe.Writer, default);

        await Poll.UntilAsync(() => fixture.Shards.Ranges.Count == 2, Timeout);
        if (clientLeaves)
        {
            await pipe.Reader.CompleteAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copy.WaitAsync(Timeout));
        }
        else
        {
            byte[] read = new byte[body.Length - 7];
            await Task.WhenAll(copy, pipe.Reader.AsStream().ReadExactlyAsync(read).AsTask()).WaitAsync(Timeout);
            Assert.True(body.AsSpan().StartsWith(read));
            Assert.Equal((2, 20), (fixture.Shards.Ranges.Count, fixture.Shards.Reads[1]));
        }

        await Poll.UntilAsync(
            () => fixture.Shards.Ranges.All(range => range.IsDisposed) && fixture.Prefetches.TryTake(1) is not null, Timeout);
    }

    private static StreamFixture Fixture(int k, int m, int permits, int cores)
        => new(k, m, k + m) { Hedge = new HedgeDelay(new FakeTimeProvider()), Prefetches = new Permits(permits), Cores = cores };

    private static void Damage(StreamFixture fixture, DataRow row, int shard, int fragment)
    {
        var key = new ShardKey(new ObjectHash(row.ObjectHash.Span), (uint)shard);
        fixture.Shards[row.Placement[shard], key][FragmentLayout.OffsetOf(fragment) + 100] ^= 1;
    }
}
