using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Shards;
using Predastore.Shards.Compression;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class CompressedObjectSpecs
{
    private const int Block = BlockLayout.BlockBytes;

    private static readonly byte[] Body = Compressible.Mixed(4_000_001, 1);

    [Theory]
    [InlineData(8, true, 0)]
    [InlineData(8, true, 2)]
    [InlineData(0, true, 1)]
    [InlineData(0, false, 0)]
    public async Task Ranges_should_be_right_with_any_permits_and_lost_disks(int pieces, bool keepsBlocks, int lost)
    {
        await using var fixture = new StreamFixture(3, 2, 5) { Pieces = new Permits(pieces), Beginnings = new Permits(pieces) };
        using IDisposable? taken = fixture.Context.KeptBlocks.TryTake(keepsBlocks ? 0 : StreamFixture.Machine.DownloadBlocks);
        DataRow row = await UploadAsync(fixture, Body);
        Assert.Equal((DataCodec.CodecZstd, (ulong)Body.Length), (row.Codec, row.Size));
        foreach (uint disk in row.Placement.Take(lost))
            fixture.Shards.Down[disk] = true;
        foreach (Range range in (Range[])[0.., 0..1, ^1.., (Block - 1)..(Block + 1), Block..(2 * Block), 1_000_000..3_000_000])
        {
            (int offset, int length) = range.GetOffsetAndLength(Body.Length);
            Assert.Equal(Body[range], await fixture.ReadAsync(row, offset, length));
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Ranges_should_cross_two_and_four_gibibytes()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        using var body = new NumberedBlocks((4L << 30) + Block);
        await using StagedShards staged = await fixture.Uploader.UploadAsync(fixture.Bucket, body, new(-1), true, default);
        foreach (long at in (long[])[2L << 30, 4L << 30])
        {
            byte[] expected = [.. new byte[100], .. BitConverter.GetBytes(at)];
            Assert.Equal(expected, await fixture.ReadAsync(staged.Row, at - 100, expected.Length));
        }
    }

    [Fact]
    public async Task Incompressible_object_should_keep_the_older_format()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        byte[] body = Noise.Bytes(700_000, 1);
        DataRow row = await UploadAsync(fixture, body);
        Assert.Equal((DataCodec.CodecIncompressible, 0ul), (row.Codec, row.StoredSize));
        Assert.Equal(body, await fixture.ReadAsync(row.AsStored(), 0, body.Length));
    }

    [Theory]
    [InlineData(50_000, 10)]
    [InlineData(4_000_001, 0)]
    [InlineData(4_000_001, 400_000)]
    public async Task Upload_that_loses_a_disk_should_compress_only_once(int size, int failsAfter)
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        if (failsAfter == 0)
            fixture.Shards.Down[3] = true;
        fixture.Shards.FailAfterBytes[3] = failsAfter;
        DataRow row = await UploadAsync(fixture, Body[..size]);
        Assert.Equal((true, 1u), (row.IsCompressed, row.DataShards));
        Assert.Equal(Body[..size], await fixture.ReadAsync(row, 0, size));
    }

    [Fact]
    public async Task Download_should_stream_its_shards_and_a_small_range_should_read_one_block()
    {
        await using var fixture = new StreamFixture(4, 2, 6) { Hedge = new HedgeDelay(new FakeTimeProvider()) };
        DataRow row = await UploadAsync(fixture, Body);
        await fixture.ReadAsync(row, 2_000_000, 4096);
        Assert.InRange(fixture.Shards.ReadBytes, Block, 400 << 10);
        await fixture.ReadAsync(row, 0, Body.Length);
        Assert.Equal(4, fixture.Shards.Ranges.Count);
    }

    [Fact]
    public async Task Small_pieces_should_read_each_block_about_once_and_return_their_permits()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time), Pieces = new Permits(0) };
        DataRow row = await UploadAsync(fixture, Body);
        await fixture.ReadAsync(row, 0, Body.Length);
        Assert.InRange(fixture.Shards.ReadBytes, (long)row.StoredSize, 2 * (long)row.StoredSize);
        Assert.NotNull(fixture.Context.KeptBlocks.TryTake(StreamFixture.Machine.DownloadBlocks));
        Assert.NotNull(fixture.Context.BlockReads.TryTake(StreamFixture.Machine.DownloadPieces));
    }

    [Fact]
    public async Task Stalled_client_should_hold_no_large_piece_and_get_every_byte()
    {
        var time = new FakeTimeProvider();
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new HedgeDelay(time), Beginnings = new Permits(1) };
        await using ObjectReader reader = fixture.Open(await UploadAsync(fixture, Body));
        await reader.StartAsync(0, Body.Length, default);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: PacedOutput.SliceBytes, resumeWriterThreshold: 1));
        Task copy = reader.CopyToAsync(pipe.Writer, default);
        await ScriptedMetadata.UntilAsync(() =>
        {
            time.Advance(PacedOutput.PieceTime);
            using IDisposable? free = fixture.Beginnings.TryTake(1);
            return free is not null;
        });
        byte[] got = new byte[Body.Length];
        await Task.WhenAll(copy, pipe.Reader.AsStream().ReadExactlyAsync(got).AsTask()).WaitAsync(WaitLimit.Seconds(20));
        Assert.Equal(Body, got);
    }

    [Theory]
    [InlineData(100, 0)]
    [InlineData(-8, 4_000_000)]
    [InlineData(-1, 4_000_000)]
    public async Task Corrupted_block_or_index_should_fail_before_the_first_byte(int flipped, int offset)
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        byte[] stored = (await StoredBlocks.OfAsync(Body)).Bytes;
        stored[(stored.Length + flipped) % stored.Length] ^= 1;
        await using StagedShards staged = await fixture.UploadAsync(stored);
        staged.Row.SetCodec(DataCodec.CodecZstd, (ulong)Body.Length);
        await using ObjectReader reader = fixture.Open(staged.Row);
        StoreException error = await Assert.ThrowsAsync<StoreException>(() => reader.StartAsync(offset, 1, default));
        Assert.Equal(StoreFailure.Damaged, error.Failure);
    }

    private static async Task<DataRow> UploadAsync(StreamFixture fixture, byte[] body)
    {
        await using StagedShards staged =
            await fixture.Uploader.UploadAsync(fixture.Bucket, new MemoryStream(body), new(body.Length), compress: true, default);
        staged.HandOver();
        return staged.Row;
    }

    // Each block has its offset, and then zeros.
    private sealed class NumberedBlocks(long size) : ForwardStream
    {
        private long _offset;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            buffer.Span.Clear();
            BitConverter.TryWriteBytes(buffer.Span, _offset);
            return new((_offset += buffer.Length) <= size ? buffer.Length : 0);
        }
    }
}
