using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Tests.Door;
using Predastore.Testing;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>The bucket of a third-party target is lost and created again.</summary>
public sealed class RecreatedTargetSpecs : IDisposable
{
    private readonly ModelStore _store = new();
    private readonly S3TargetSource _source;
    private readonly ModelS3TargetStore _other;

    public RecreatedTargetSpecs()
    {
        _source = new S3TargetSource(_store);
        _source.Connect(_other = new ModelS3TargetStore(_source.Time));
    }

    public void Dispose()
    {
        _source.Dispose();
        _other.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task Missing_bucket_should_get_everything_again()
    {
        await FillAsync();
        _other.Versions.Clear();
        _other.Step = _ => throw new ReplicationException(ReplicationFaultKind.NoBucket, "There is no such bucket.");
        _source.Time.Advance(TimeSpan.FromMinutes(1));
        using var stop = new CancellationTokenSource(WaitLimit.Seconds(60));
        Task sending = new ReplicationSender(_source.Sender, _ => _source.Target, _source.Time).Job.Round(
            new JobRound(stop.Token));
        await Poll.UntilAsync(async () => (await _source.ViewAsync()).Stream.Error is not null, TimeSpan.FromMinutes(1));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);

        _other.Step = _ => Task.CompletedTask;
        await AssertResentAsync();
    }

    [Fact]
    public async Task Bucket_that_was_recreated_between_two_requests_should_get_everything_again()
    {
        await FillAsync();
        await HeartbeatAsync();
        Assert.False((await _source.ViewAsync()).Stream.Scanning);

        _other.Versions.Clear();
        await HeartbeatAsync();
        await AssertResentAsync();

        // A target that consumes its copies does not get them again and again.
        _other.Versions.Clear();
        await HeartbeatAsync();
        Assert.False((await _source.ViewAsync()).Stream.Scanning);
    }

    private async Task FillAsync()
    {
        await _source.CreateAsync();
        await _source.LinkAsync(deletes: true);
        for (int key = 0; key < 10; key++)
            await _source.PutAsync($"k{key}", ["text"]);
        await _source.DrainAsync();
    }

    private async Task HeartbeatAsync()
    {
        _source.Time.Advance(TimeSpan.FromMinutes(1));
        await _source.Target.HeartbeatAsync(await _source.ViewAsync(), default);
    }

    private async Task AssertResentAsync()
    {
        Assert.Null((await _source.ViewAsync()).Stream.CompleteUntilMs(_source.NowMs));
        await _source.DrainAsync();
        Assert.Equal(10, _other.Versions.Count);
    }
}
