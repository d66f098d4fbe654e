using Microsoft.Extensions.Time.Testing;
using Predastore.Shards.Protocol;
using Predastore.Shards.Tests.Transport;
using Predastore.Shards.Transport;
using Predastore.Testing;
using Xunit;

namespace Predastore.Shards.Tests.Protocol;

/// <summary>How long client and server wait for each other, over every kind of transport.</summary>
public sealed class ShardPatienceSpecs
{
    // More than a writer gathers before it sends.
    private const int GatheredBytes = 8 * ProtocolLimits.DataFrameBytes;
    private static readonly TimeSpan Patience = WaitLimit.Seconds(20);

    public static TheoryData<TransportKind> Kinds => TransportHarness.Kinds;

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Stalled_peer_should_be_given_up_at_the_idle_limit(TransportKind kind)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ShardCluster cluster = new(kind, new TransportOptions { StreamIdle = TimeSpan.FromMilliseconds(300) });
        cluster.Service.OnBegin = _ => gate.Task;
        await using ShardUpload upload = await cluster.Client.PutShardAsync(cluster.Peer, ShardCluster.NewPut(new Random(1)));
        var error = await Assert.ThrowsAsync<TransportException>(() => upload.WaitAcceptedAsync().AsTask().WaitAsync(Patience));
        Assert.True(error.Stalled);
        gate.SetResult();
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Whole_shard_should_be_accepted_while_its_disk_is_busy_and_refused_as_any_other(TransportKind kind)
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ShardCluster cluster = new(kind);
        cluster.Service.OnWrite = _ => gate.Task;
        await using ShardUpload upload = await cluster.Client.PutShardAsync(cluster.Peer, ShardCluster.NewPut(new Random(1)));

        await upload.SendWholeAsync(new WholeShard(new byte[1000], 1)).WaitAsync(Patience);
        gate.SetResult();
        await upload.WaitSentAsync().AsTask().WaitAsync(Patience);
        await upload.WaitCommittedAsync().WaitAsync(Patience);

        cluster.Service.OnBegin = _ => throw new ShardException(ShardError.Full, "no room");
        await using ShardUpload refused = await cluster.Client.PutShardAsync(cluster.Peer, ShardCluster.NewPut(new Random(2)));
        var error = await Assert.ThrowsAsync<ShardException>(
            () => refused.SendWholeAsync(new WholeShard(new byte[GatheredBytes], 1)).WaitAsync(Patience));
        Assert.Equal((ShardError.Full, 1), (error.Error, cluster.Service.Count));
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Upload_may_wait_for_its_bytes_longer_than_the_idle_limit(TransportKind kind)
    {
        var time = new FakeTimeProvider();
        await using ShardCluster cluster = new(kind, new TransportOptions { Time = time });
        SemaphoreSlim arrived = CountWrites(cluster);
        await using ShardUpload upload = await cluster.Client.PutShardAsync(cluster.Peer, ShardCluster.NewPut(new Random(1)));
        await upload.WaitAcceptedAsync().AsTask().WaitAsync(Patience);

        // With bytes at its sink the server has written its acceptance: the one thing left that it waits for is the rest.
        await upload.WriteAsync(new byte[GatheredBytes]);
        Assert.True(await arrived.WaitAsync(Patience));
        time.Advance(new TransportOptions().StreamIdle * 3);
        await upload.WriteAsync(new byte[1000]);
        await upload.CommitAsync(1).AsTask().WaitAsync(Patience);
        Assert.Equal(1, cluster.Service.Count);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Upload_should_stay_open_while_a_slow_client_fills_a_batch(TransportKind kind)
    {
        var time = new FakeTimeProvider();
        await using ShardCluster cluster = new(kind, new TransportOptions { Time = time });
        SemaphoreSlim arrived = CountWrites(cluster);
        var client = new ShardClient(cluster.Harness.Transport, time);
        await using ShardUpload upload = await client.PutShardAsync(cluster.Peer, ShardCluster.NewPut(new Random(1)));

        // With a byte at its sink the server has written its acceptance, so no write is under way when the clock jumps.
        await upload.WaitAcceptedAsync().AsTask().WaitAsync(Patience);
        await upload.WriteAsync(new byte[1]);
        await upload.WaitAcceptedAsync();
        Assert.True(await arrived.WaitAsync(Patience));

        // A byte that is only gathered travels with the next keep-alive, and shows that this has arrived.
        for (int step = 0; step < 12; step++)
        {
            await upload.WriteAsync(new byte[1]);
            time.Advance(ProtocolLimits.UploadSilenceMax / 4);
            Assert.True(await arrived.WaitAsync(Patience));
        }

        await upload.CommitAsync(1).AsTask().WaitAsync(Patience);
        Assert.Equal(1, cluster.Service.Count);
    }

    private static SemaphoreSlim CountWrites(ShardCluster cluster)
    {
        var arrived = new SemaphoreSlim(0);
        cluster.Service.OnWrite = _ =>
        {
            arrived.Release();
            return Task.CompletedTask;
        };
        return arrived;
    }
}
