using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class UploadPipelineSpecs
{
    private const int Batch = 512 << 10;

    private static readonly TimeSpan Timeout = WaitLimit.Seconds(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Paused_disk_should_let_the_others_continue_for_a_bounded_number_of_batches(bool isCancelled)
    {
        var limits = new UploadLimits { Time = new FakeTimeProvider(), Machine = new MachineLimits(8L << 30, 2, null) };
        await using var fixture = new StreamFixture(2, 1, 3, limits);
        var disk = new TaskCompletionSource();
        ConcurrentQueue<uint> writes = [];
        fixture.Shards.OnWrite = (storageId, _) =>
        {
            writes.Enqueue(storageId);
            return storageId == 1 ? disk.Task : Task.CompletedTask;
        };
        byte[] bytes = Noise.Bytes(12 * Batch, 1);
        using var body = new MemoryStream(bytes);
        using var cancel = new CancellationTokenSource();

        Task<StagedShards> upload = fixture.Uploader.UploadAsync(fixture.Bucket, body, body.Length, cancel.Token);
        await Poll.UntilAsync(() => body.Position > 7 * Batch && writes.Count >= 11, Timeout);

        // The first batch, three large ones, and a stripe. A large batch takes two writes.
        Assert.Equal((7 * Batch) + (128 << 10), body.Position);
        Assert.Equal([1u, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3], writes.Order().ToArray());
        if (isCancelled)
        {
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload.WaitAsync(Timeout));
            Assert.Equal(0, fixture.Shards.OpenSinks);
            return;
        }

        disk.SetResult();
        await using StagedShards staged = await upload.WaitAsync(Timeout);
        Assert.Equal(bytes, await fixture.ReadAsync(staged.Row, 0, bytes.Length));
    }

    [Theory]
    [InlineData(0, 4096, new[] { 64, 256 })]
    [InlineData(600, 4096, new[] { 64, 64, 64, 64, 64 })]
    [InlineData(0, 8, new[] { 64, 64, 64, 64, 64 })]
    public async Task Batches_should_grow_only_for_a_fast_client_with_ample_memory(int batchMs, long memoryMiB, int[] shardKiB)
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(batchMs) };
        var memory = new Permits(memoryMiB << 20);
        using var scope = new BatchScope(memory, new BatchShape(new Geometry(8, 3)));
        using var key = DataKey.Generate();
        using var sealer = new FragmentSealer(key, default, 1);
        using var encoder = new BatchEncoder(new MemoryStream(new byte[5 * Batch]), scope, sealer, time);

        foreach (int expected in shardKiB)
        {
            ShardBatch batch = await encoder.NextAsync(default);
            Assert.Equal((expected << 10, encoder.PlainBytes == 5 * Batch), (batch.ShardBodyBytes, batch.IsLast));
            batch.Release();
        }

        Assert.NotNull(memory.TryTake(memoryMiB << 20));
    }

    [Fact]
    public async Task Batches_should_shrink_while_the_sinks_are_slow()
    {
        var time = new FakeTimeProvider();
        using var scope = new BatchScope(new Permits(1 << 30), new BatchShape(new Geometry(8, 3)));
        using var key = DataKey.Generate();
        using var sealer = new FragmentSealer(key, default, 1);
        using var encoder = new BatchEncoder(new MemoryStream(new byte[10 * Batch]), scope, sealer, time);

        foreach ((int waitSeconds, int shardKiB) in new[] { (0, 64), (0, 256), (1, 64), (0, 256) })
        {
            time.Advance(TimeSpan.FromSeconds(waitSeconds));
            Assert.Equal(shardKiB << 10, (await encoder.NextAsync(default)).ShardBodyBytes);
        }
    }

    [Fact]
    public async Task Large_batch_should_not_time_out_on_a_link_that_is_fast_enough_for_small_ones()
    {
        var time = new FakeTimeProvider();
        var limits = new UploadLimits { Time = time, SpinUpMax = TimeSpan.Zero, Machine = new MachineLimits(8L << 30, 2, null) };
        await using var fixture = new StreamFixture(1, 0, 1, limits);
        using var body = new MemoryStream(new byte[3 * Batch]);
        int writes = 0;
        fixture.Shards.OnWrite = (_, bytes) =>
        {
            if (writes++ > 0)
                time.Advance(limits.SilenceMax * 0.75 * bytes / Batch);
            return Task.CompletedTask;
        };

        await using StagedShards staged =
            await fixture.Uploader.UploadAsync(fixture.Bucket, body, body.Length, default).WaitAsync(Timeout);

        Assert.Equal((3, true), (writes, staged.IsDurable(fixture.Cluster)));
    }

    [Fact]
    public async Task Disk_that_fails_with_a_full_queue_should_leave_its_batches_to_the_others()
    {
        // The connections and three batches fill the 8 MiB of the smallest machine.
        var limits = new UploadLimits { Time = new FakeTimeProvider(), Machine = new MachineLimits(0, 1, null) };
        await using var fixture = new StreamFixture(2, 4, 6, limits);
        TaskCompletionSource[] disks = [new(), new()];
        int[] writes = new int[7];
        fixture.Shards.OnWrite = (storageId, _) => (storageId, Interlocked.Increment(ref writes[storageId])) switch
        {
            (1, 1) => disks[0].Task,
            (2, 4) => disks[1].Task,
            _ => Task.CompletedTask,
        };

        Task<StagedShards> upload = fixture.UploadAsync(new byte[8 * Batch]);
        for (int disk = 0; disk < disks.Length; disk++)
        {
            await Poll.UntilAsync(() => Volatile.Read(ref writes[6]) == 3 * (disk + 1), Timeout);
            disks[disk].SetException(new IOException("The disk broke."));
        }

        await using StagedShards staged = await upload.WaitAsync(Timeout);
        Assert.Equal(2, staged.Row.Missing.Count);
    }

    [Theory]
    [InlineData(2, 512)]
    [InlineData(32, 2048)]
    public void Upload_slots_should_grow_with_the_cores(int cores, int slots)
        => Assert.Equal(slots, new UploadLimits { Machine = new MachineLimits(8L << 30, cores, null) }.UploadsMax);

    [Theory]
    [InlineData(8191)]
    [InlineData(8193)]
    [InlineData(30_001)]
    public async Task Reads_that_span_fragments_at_any_offset_should_be_stored_exactly(int readBytes)
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        byte[] bytes = Noise.Bytes((2 * Batch) + 100_003, readBytes);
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
