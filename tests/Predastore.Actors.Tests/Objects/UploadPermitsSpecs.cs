using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Client;
using Predastore.Shards;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

/// <summary>What uploads hold on other nodes, and what becomes of those for which there is no permit.</summary>
public sealed class UploadPermitsSpecs
{
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    [Fact]
    public async Task Upload_should_hold_no_permit_before_its_first_batch_has_come()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        using var cancel = new CancellationTokenSource();
        var body = new StallingBody(100_000);
        Task<StagedShards> upload = fixture.Uploader.UploadAsync(fixture.Bucket, body, 1 << 30, cancel.Token);
        await ScriptedMetadata.UntilAsync(() => body.Stalled);
        Assert.Equal(0, fixture.Shards.OpenSinks);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload.WaitAsync(Patience));
        Assert.Equal(2u, fixture.Session.Low);
    }

    [Theory]
    [InlineData(2, 99, 600_000)]
    [InlineData(99, 2, 600_000)]
    [InlineData(99, 2, 10_000)]
    public async Task Upload_beyond_the_bound_should_be_busy_and_suspect_nobody(int shardsPerNode, int uploads, int bytes)
    {
        var limits = new UploadLimits { ShardsPerNodeMax = shardsPerNode, UploadsMax = uploads, TurnMax = TimeSpan.FromSeconds(1) };
        await using var fixture = new StreamFixture(2, 1, 3, limits);
        using var cancel = new CancellationTokenSource();
        StallingBody[] bodies = [new(bytes), new(bytes)];
        Task<StagedShards>[] first = [.. bodies.Select(body => fixture.Uploader.UploadAsync(fixture.Bucket, body, -1, cancel.Token))];
        await ScriptedMetadata.UntilAsync(() => bodies.All(body => body.Stalled));

        StoreException error = await Assert.ThrowsAsync<StoreException>(
            () => fixture.UploadAsync(Noise.Bytes(100_000, 1)).WaitAsync(Patience));
        Assert.Equal(StoreFailure.Busy, error.Failure);
        Assert.Empty(fixture.Shards.Suspects);

        await cancel.CancelAsync();
        foreach (Task<StagedShards> upload in first)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => upload.WaitAsync(Patience));
        await using StagedShards staged = await fixture.UploadAsync(Noise.Bytes(100_000, 1));
    }

    [Fact]
    public async Task Upload_that_finds_no_permit_at_a_storage_id_should_be_busy_and_suspect_nobody()
    {
        await using var fixture = new StreamFixture(2, 1, 3);
        fixture.Shards.Busy[2] = true;
        StoreException error = await Assert.ThrowsAsync<StoreException>(
            () => fixture.UploadAsync(Noise.Bytes(100_000, 2)));
        Assert.Equal(StoreFailure.Busy, error.Failure);
        Assert.Empty(fixture.Shards.Suspects);
        Assert.Equal(0, fixture.Shards.OpenSinks);

        // Nothing that failed: the same storage ids would be asked again.
        Assert.Equal(2u, fixture.Session.Low);
    }

    [Theory]
    [InlineData(10_000)]
    [InlineData(524_288)]
    [InlineData(524_289)]
    [InlineData(3_000_001)]
    public async Task Upload_planned_anew_should_begin_with_the_batch_that_was_read(int size)
    {
        await using var fixture = new StreamFixture(2, 1, 3, new UploadLimits { OpenMax = TimeSpan.FromMilliseconds(100) });
        fixture.Shards.Frozen[2] = true;
        byte[] body = Noise.Bytes(size, size);
        await using StagedShards staged = await fixture.UploadAsync(body);
        staged.HandOver();
        Assert.True(staged.Narrow);
        Assert.Equal((1u, 1u), (staged.Row.DataShards, staged.Row.ParityShards));
        Assert.Equal(body, await fixture.ReadAsync(staged.Row, 0, body.Length));
        Assert.Equal(2u, fixture.Session.Low);
    }

    [Theory]
    [InlineData(1, 0, 1, 8)]
    [InlineData(4, 2, 3, 3)]
    public async Task Permits_should_count_only_the_shards_on_each_other_node(int k, int m, int permits, int uploads)
    {
        await using var fixture = new StreamFixture(k, m, k + m, new UploadLimits { ShardsPerNodeMax = permits });
        using var cancel = new CancellationTokenSource();
        Task[] running = [.. Enumerable.Range(0, uploads)
            .Select(_ => fixture.Uploader.UploadAsync(fixture.Bucket, new StallingBody(600_000), -1, cancel.Token))];

        await ScriptedMetadata.UntilAsync(() => fixture.Shards.OpenSinks == uploads * (k + m));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running).WaitAsync(Patience));
    }

    [Fact]
    public async Task Uploads_beyond_the_memory_should_take_turns_and_store_their_bytes()
    {
        await using var fixture = new StreamFixture(2, 1, 3, new UploadLimits { Machine = new MachineLimits(0, 1, null) });
        using var cancel = new CancellationTokenSource();
        StallingBody[] bodies = [.. Enumerable.Range(0, 10).Select(_ => new StallingBody(10_000))];
        Task stalled = Task.WhenAll(bodies.Select(body => fixture.Uploader.UploadAsync(fixture.Bucket, body, -1, cancel.Token)));
        byte[] bytes = Noise.Bytes(1_600_000, 1);
        Task<StagedShards[]> queued = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => fixture.UploadAsync(bytes)));

        await ScriptedMetadata.UntilAsync(() => bodies[0].Stalled);
        Assert.False(bodies[^1].Stalled);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalled.WaitAsync(Patience));
        foreach (StagedShards staged in await queued.WaitAsync(Patience))
        {
            await using (staged)
                Assert.Equal(bytes, await fixture.ReadAsync(staged.Row, 0, bytes.Length));
        }
    }

    [Fact]
    public async Task Queue_should_be_bounded_keep_its_order_and_advance_when_a_caller_leaves()
    {
        var permits = new Permits(10, queuedMax: 2);
        using var cancel = new CancellationTokenSource();
        Permits.Lease held = (await QueueAsync(6, default))!;
        Task<Permits.Lease?> large = QueueAsync(8, cancel.Token), small = QueueAsync(1, default);

        Assert.Null(permits.TryTake(1));
        Assert.Null(await QueueAsync(1, default));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        (await small)!.Dispose();
        held.Resize(12);
        Assert.Null(permits.TryTake(1));
        held.Dispose();
        Assert.NotNull(permits.TryTake(10));

        Task<Permits.Lease?> QueueAsync(int count, CancellationToken token)
            => permits.QueueAsync(count, Patience, TimeProvider.System, token).AsTask();
    }

    [Fact]
    public void Uploads_should_leave_permits_to_reads_and_want_of_permits_should_show_before_silence()
    {
        var uploads = new UploadLimits();
        var transport = new TransportOptions();
        int transfers = uploads.Machine.ShardsPerPeer(peers: 1) + uploads.Machine.StreamsPerPeer;
        Assert.InRange(transfers, 1, Math.Min(transport.StreamsPerPeerMax, transport.StreamsPerRemoteNodeMax) - 128);
        Assert.True(transport.PlaceTimeout < uploads.OpenMax);
    }
}
