using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Shards.Protocol;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>A download asks each of the nearest shards once, and others only where it must. Storage id 1 is local.</summary>
public sealed class ShardStreamSpecs
{
    private const int Piece = 512 << 10;
    private const int Pieces = 8;

    private static readonly byte[] Body = Noise.Bytes((Pieces * Piece) - 12_345, 1);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(2, 1, 0, 0)]
    [InlineData(2, 1, 70_001, 300_000)]
    [InlineData(3, 2, Piece - 1, 1)]
    [InlineData(1, 1, 1, 65_537)]
    public async Task Download_should_ask_K_shards_once_and_read_all_that_it_asked_for(int k, int m, int offset, int rest)
    {
        await using StreamFixture fixture = Fixture(k, m);
        DataRow row = await fixture.StoreAsync(Body);

        Assert.Equal(Body[offset..^rest], await fixture.ReadAsync(row, offset, Body.Length - offset - rest));

        Assert.Equal(k, fixture.Shards.Ranges.Count);
        Assert.Equal(fixture.Shards.Ranges.Select(range => range.StorageId).Order(), fixture.Shards.Reads.Keys.Order());
        await ScriptedMetadata.UntilAsync(() => fixture.Shards.Ranges.All(range => range is { Left: 0, IsDisposed: true }));
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(3 * Piece)]
    public async Task Parity_on_this_node_should_be_read_instead_of_a_shard_of_another(int bytes)
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row;
        do
            row = await fixture.StoreAsync(Body[..(bytes)]);
        while (row.Placement[2] != 1);

        Assert.Equal(Body[..bytes], await fixture.ReadAsync(row, 0, bytes));

        Assert.Equal([1, row.Placement[0]], fixture.Shards.Reads.Keys.Order().ToArray());
    }

    [Fact]
    public async Task Shard_that_fails_on_the_way_should_be_replaced_by_a_stream_of_another()
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row = await fixture.StoreAsync(Body);
        uint failing = RemoteOf(row);
        fixture.Shards.OnRead = (storage, read) => storage == failing && read == 3
            ? throw new ShardException(ShardError.Unavailable, "the node is gone")
            : Task.CompletedTask;

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length));

        Assert.Equal((3, 3), (fixture.Shards.Reads[failing], fixture.Shards.Ranges.Count));
        Assert.Empty(fixture.Faults);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(Pieces, 3)]
    public async Task Late_stream_should_be_given_up_only_if_it_stays_late(int lateForPieces, int streams)
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row = await fixture.StoreAsync(Body);
        uint late = RemoteOf(row);
        var goesOn = new TaskCompletionSource();
        fixture.Shards.OnRead = (storage, read) =>
        {
            if (storage == 1 && read == 3 + lateForPieces)
                goesOn.TrySetResult();
            return storage == late && read == 3 ? goesOn.Task : Task.CompletedTask;
        };
        using DataReader reader = fixture.OpenData(row);
        reader.StreamUntil(Body.Length, fixture.Context.TryStream);

        using var got = new MemoryStream();
        for (int piece = 0; piece < Pieces; piece++)
        {
            Task<PlainPiece> reading = reader.ReadAsync(piece * Piece, Math.Min(Piece, Body.Length - (piece * Piece)), default);
            if (piece == 2 || (piece == 3 && lateForPieces > 1))
                await HedgeAsync(fixture, reading);
            using PlainPiece read = await reading.WaitAsync(WaitLimit.Seconds(20));
            got.Write(StreamFixture.BytesOf(read));
        }

        Assert.Equal(Body, got.ToArray());
        Assert.Equal(streams, fixture.Shards.Ranges.Count);
    }

    [Fact]
    public async Task Download_without_a_permit_for_a_stream_should_ask_for_each_piece()
    {
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(_time), Streams = new Permits(1) };
        using IDisposable? taken = fixture.Streams.TryTake(1);
        DataRow row = await fixture.StoreAsync(Body);

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length));

        Assert.Equal(1u, Assert.Single(fixture.Shards.Ranges).StorageId);
    }

    [Theory]
    [InlineData("whole", 0)]
    [InlineData("changed", Pieces - 2)]
    [InlineData("cut", Pieces - 2)]
    public async Task Plain_connection_that_fails_should_be_replaced_by_TLS_and_blame_no_disk(string third, int readsOverTls)
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row = await fixture.StoreAsync(Body);
        UsePlain(fixture, third);

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length));

        Assert.Empty(fixture.Faults);
        Assert.Equal(readsOverTls, fixture.Shards.Reads.GetValueOrDefault(RemoteOf(row)));
        Assert.Equal(Pieces + readsOverTls, fixture.Shards.Reads.Values.Sum());
    }

    [Fact]
    public async Task Damage_that_TLS_confirms_should_be_reported()
    {
        await using StreamFixture fixture = Fixture(2, 1);
        DataRow row = await fixture.StoreAsync(Body);
        UsePlain(fixture, "whole");
        (uint storage, ShardKey shard) = fixture.Shards.Keys.Single(key => key.Storage == RemoteOf(row));
        fixture.Shards[storage, shard][1_000_000] ^= 1;

        Assert.Equal(Body, await fixture.ReadAsync(row, 0, Body.Length));

        Assert.Equal(storage, Assert.Single(fixture.Faults).StorageId);
    }

    private static void UsePlain(StreamFixture fixture, string third) => fixture.Shards.Plain =
        range => new Plain(fixture.Shards[range.StorageId, range.Key].AsMemory((int)range.Offset), third);

    // Of the shards on other nodes, a download reads the first.
    private static uint RemoteOf(DataRow row) => row.Placement.First(storage => storage != 1);

    // The clock stands still, so no read is late by chance.
    private StreamFixture Fixture(int k, int m) => new(k, m, k + m) { Hedge = new HedgeDelay(_time) };

    // Time passes only while the late read is the only one, and by far less than a late read may go on.
    private Task HedgeAsync(StreamFixture fixture, Task reading)
    {
        long started = _time.GetTimestamp();
        return ScriptedMetadata.UntilAsync(() =>
        {
            if (fixture.Shards.OpenReads == 1 && _time.GetElapsedTime(started) < HedgeDelay.Max + (2 * HedgeDelay.Min))
                _time.Advance(TimeSpan.FromMilliseconds(5));
            return reading.IsCompleted;
        });
    }

    private sealed class Plain(ReadOnlyMemory<byte> bytes, string third) : IPlainRange
    {
        private int _reads;

        public ValueTask<bool> TryReadAsync(Memory<byte> buffer, CancellationToken cancel)
        {
            bytes[..buffer.Length].CopyTo(buffer);
            bytes = bytes[buffer.Length..];
            if (++_reads == 3 && third == "changed")
                buffer.Span[100] ^= 1;
            return new(_reads != 3 || third != "cut");
        }

        public void Dispose()
        {
        }
    }
}
