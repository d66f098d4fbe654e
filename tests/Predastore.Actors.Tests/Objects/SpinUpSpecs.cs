using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Objects;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Objects;

public sealed class SpinUpSpecs
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30), SpinUp = TimeSpan.FromSeconds(20);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _awake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;

    [Theory]
    [InlineData(2, 1, 3, 1, 5)]
    [InlineData(4, 2, 6, 2, 5)]
    [InlineData(1, 1, 3, 1, 5)]
    [InlineData(1, 0, 2, 1, 5)]
    [InlineData(2, 1, 3, 2, 30)]
    [InlineData(2, 1, 12, 3, 30)]
    [InlineData(2, 2, 4, 2, 30)]
    [InlineData(1, 1, 2, 1, 30)]
    [InlineData(1, 0, 1, 1, 30)]
    public async Task Timeout_should_be_long_only_if_the_late_disks_are_needed(int k, int m, int disks, int late, int seconds)
    {
        var limits = new UploadLimits { Time = _time };
        await using var fixture = new StreamFixture(k, m, disks);
        var plan = UploadPlan.Make(fixture.Cluster, default, _ => true, new HashSet<uint>());
        var timeouts = new ShardTimeouts(plan, fixture.Cluster, _ => true, limits, default);
        List<ShardTimeouts.Call> calls = [.. plan.Placement.Select((id, shard) => timeouts.Start(shard, id, limits.SilenceMax))];
        calls[late..].ForEach(call => call.Dispose());

        _time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.All(calls[..late], call => Assert.False(call.Token.IsCancellationRequested));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.All(calls[..late], call => Assert.True(call.Token.IsCancellationRequested));
    }

    [Theory]
    [InlineData(70_000)]
    [InlineData(1_500_000)]
    public async Task Upload_should_wait_for_sleeping_disks(int size)
    {
        await using var fixture = new StreamFixture(2, 1, 3, new UploadLimits { Time = _time });
        fixture.Shards.OnWrite = SleepAsync;
        Task<StagedShards> upload = fixture.UploadAsync(Noise.Bytes(size, 1));

        await SpinUpAsync(disks: 3);

        await using StagedShards staged = await upload.WaitAsync(Timeout);
        Assert.Equal((true, false), (staged.IsDurable(fixture.Cluster), staged.Narrow));
        Assert.Empty(fixture.Shards.Suspects);
    }

    [Fact]
    public async Task Download_should_wait_for_sleeping_disks()
    {
        await using var fixture = new StreamFixture(2, 1, 3) { Hedge = new(_time) };
        byte[] body = Noise.Bytes(300_000, 1);
        await using StagedShards staged = await fixture.UploadAsync(body);
        fixture.Shards.OnRead = SleepAsync;
        Task<byte[]> download = fixture.ReadAsync(staged.Row, 0, body.Length);

        await SpinUpAsync(disks: 2);

        Assert.Equal(body, await download.WaitAsync(Timeout));
    }

    private Task SleepAsync(uint storageId, int count)
    {
        Interlocked.Increment(ref _waiting);
        return _awake.Task;
    }

    private async Task SpinUpAsync(int disks)
    {
        await Poll.UntilAsync(() => Volatile.Read(ref _waiting) >= disks, Timeout);
        _time.Advance(SpinUp);
        _awake.SetResult();
    }
}
