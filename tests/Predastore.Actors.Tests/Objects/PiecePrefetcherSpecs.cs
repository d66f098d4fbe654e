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

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly byte[] Body = StreamFixture.Bytes(4 * PieceListSpecs.PartBytes, 1);

    [Theory]
    [InlineData(1, 3)]
    [InlineData(0, 2)]
    public async Task Next_part_should_be_read_while_the_client_is_busy_only_with_a_permit(int permits, int reads)
    {
        await using StreamFixture fixture = Fixture(1, 0, permits);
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
        Assert.NotNull(fixture.Pieces.TryTake(ReadContext.PiecesMax));
    }

    // With the parity shard on the local disk, every piece is reconstructed.
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Damage_in_a_later_piece_should_be_reported_and_replaced_from_other_shards(int localShard)
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row;
        do
            row = await StoreAsync(fixture);
        while (row.Placement[localShard] != 1);
        Damage(fixture, row, localShard, fragment: 75);

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length).WaitAsync(Timeout));

        ShardFault fault = Assert.Single(fixture.Faults);
        Assert.Equal((localShard, 75L, FragmentFault.Tag), (fault.Shard, fault.Fragment, fault.Fault));
    }

    [Fact]
    public async Task Damage_in_the_only_copy_should_end_the_response_before_the_damaged_slice()
    {
        await using StreamFixture fixture = Fixture(1, 0);
        DataRow row = await StoreAsync(fixture);
        Damage(fixture, row, 0, fragment: 75);
        await using ObjectReader reader = fixture.Open(row);
        await reader.StartAsync(0, Body.Length, default);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));

        var error = await Assert.ThrowsAsync<StoreException>(() => reader.CopyToAsync(pipe.Writer, default).WaitAsync(Timeout));

        await pipe.Writer.CompleteAsync();
        Assert.Equal(StoreFailure.Damaged, error.Failure);
        Assert.Equal(Body[..(72 * FragmentLayout.BodyBytesMax)], (await pipe.Reader.ReadAsync()).Buffer.ToArray());
    }

    private static StreamFixture Fixture(int k, int m, int permits = 1)
        => new(k, m, k + m) { Hedge = new HedgeDelay(new FakeTimeProvider()), Prefetches = new Permits(permits) };

    private static void Damage(StreamFixture fixture, DataRow row, int shard, int fragment)
    {
        var key = new ShardKey(new ObjectHash(row.ObjectHash.Span), (uint)shard);
        fixture.Shards[row.Placement[shard], key][FragmentLayout.OffsetOf(fragment) + 100] ^= 1;
    }

    private static async Task<DataRow> StoreAsync(StreamFixture fixture)
    {
        await using StagedShards staged = await fixture.UploadAsync(Body);
        staged.HandOver();
        return staged.Row;
    }
}
