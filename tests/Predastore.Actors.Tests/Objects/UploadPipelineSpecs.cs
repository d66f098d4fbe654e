using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Objects;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class UploadPipelineSpecs
{
    private const int Batch = 512 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Upload_should_read_a_bounded_number_of_batches_while_a_disk_write_blocks()
    {
        await using var fixture = new StreamFixture(1, 0, 1, new UploadLimits { Time = new FakeTimeProvider() });
        using var disk = new ManualResetEventSlim();
        fixture.Shards.OnWrite = () => disk.Wait(2 * Timeout);
        using var body = new MemoryStream(new byte[10 * Batch]);

        Task<StagedShards> upload = fixture.Uploader.UploadAsync(fixture.Bucket, body, body.Length, default);
        await Poll.UntilAsync(() => body.Position >= 3 * Batch, Timeout);
        long read = body.Position;
        disk.Set();

        await using StagedShards staged = await upload.WaitAsync(Timeout);
        Assert.InRange(read, 3 * Batch, (4 * Batch) + 1);
    }

    [Theory]
    [InlineData(8191)]
    [InlineData(8193)]
    [InlineData(30_001)]
    public async Task Reads_that_span_fragments_at_any_offset_should_be_stored_exactly(int readBytes)
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        byte[] bytes = StreamFixture.Bytes((2 * Batch) + 100_003, readBytes);
        using var body = new ShortReads(bytes, readBytes);

        await using StagedShards staged = await fixture.Uploader.UploadAsync(fixture.Bucket, body, -1, default);

        Assert.Equal(bytes, await fixture.ReadAsync(staged.Row, 0, bytes.Length));
    }

    private sealed class ShortReads(byte[] bytes, int readBytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            => base.ReadAsync(buffer[..Math.Min(buffer.Length, readBytes)], cancellationToken);
    }
}
