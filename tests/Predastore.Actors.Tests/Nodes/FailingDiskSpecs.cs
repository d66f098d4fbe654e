using System.IO.Pipelines;
using Akka.Configuration;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Objects;
using Predastore.Actors.Tests.Hosting;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

/// <summary>A node with four disks and two copies of each object. The hardware sweep has the faults of real kernels.</summary>
[Trait("Tier", "Full")]
public sealed class FailingDiskSpecs : IAsyncLifetime, IDisposable
{
    private const int Objects = 120;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private readonly TemporaryFolder _temp = new();
    private readonly LoopbackCluster _cluster = new(1);
    private readonly FaultDisk _disk = new(new FileDisk());
    private readonly TaskCompletionSource _released = new();
    private ClusterNode _node = null!;
    private BucketRow _bucket = null!;

    public async Task InitializeAsync()
    {
        ClusterNodeSettings settings = ClusterNodeSpecs.SettingsOf(_cluster, _temp.Path, [1, 2, 3, 4]);
        Config hocon = ConfigurationFactory.ParseString("predastore.maintenance.relocate-after = 5s");
        NodeSettings system = settings.System with { Trust = null, Timing = TimingProfile.Alone, Overrides = hocon };
        _node = await ClusterNode.StartAsync(settings with { Disk = _disk, System = system }, _cluster.Logs, default);
        await Poll.UntilAsync(() => _node.IsReady, Limit);
        var create = new Command { CreateBucket = new CreateBucket { Name = "data", Owner = "1" } };
        _bucket = (await _node.Store.ExecuteAsync(create, default)).Bucket;
        await Parallel.ForAsync(0, Objects, async (key, _) => await PutAsync(key));
    }

    public async Task DisposeAsync()
    {
        _released.TrySetResult();
        await _node.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Failed_disks_should_not_count_as_redundancy_but_be_the_last_source_of_the_rebuild()
    {
        _disk.Fault = call
            => call.Kind == DiskCallKind.Write && (IsOn(1, call) || IsOn(2, call)) ? new IOException("EIO", 5) : null;
        for (int key = Objects; key < Objects + 20; key++)
            await PutAsync(key);
        await Poll.UntilAsync(() => _node.Disks.HasFailed(1) && _node.Disks.HasFailed(2), Limit);
        await Poll.UntilAsync(() => Lacking().Count == 2, Limit);
        await ReadAllAsync();

        await Poll.UntilAsync(() => Lacking().Count == 0, Limit, interval: TimeSpan.FromSeconds(1));
        _disk.Fault = call => IsOn(1, call) || IsOn(2, call) || IsOn(3, call) ? new IOException("EIO", 5) : null;
        await ReadAllAsync();
        _disk.Fault = null;
        await Poll.UntilAsync(() => !_node.Disks.Ids.Any(_node.Disks.HasFailed), Limit);
    }

    [Fact]
    public async Task Disk_that_returns_wrong_bytes_should_fail()
    {
        _disk.Corrupt = (call, _, bytes) =>
        {
            if (IsOn(1, call) && bytes.Length > 10_000 && call.Path.EndsWith(".segment", StringComparison.Ordinal))
                bytes.Span[9_000] ^= 1;
        };
        await ReadAllAsync();
        await _node.Scrubs.BeginAsync([1], default);
        await Poll.UntilAsync(() => _node.Disks.HasFailed(1), Limit);
        Assert.Contains("checksum failures", Assert.Single(_node.Disks.Report(), disk => disk.Failure.Length > 0).Failure);
    }

    [Fact]
    public async Task Hung_disk_should_block_no_request_and_no_thread_of_the_pool()
    {
        int hung = 0, onPool = 0;
        _disk.Fault = call =>
        {
            if (!IsOn(1, call) || !call.Path.EndsWith(".segment", StringComparison.Ordinal))
                return null;
            Interlocked.Increment(ref Thread.CurrentThread.IsThreadPoolThread ? ref onPool : ref hung);
            return _released.Task.Wait(Limit) ? null : new IOException("it hung");
        };
        await Task.WhenAll([ReadAllAsync(), .. Enumerable.Range(Objects, 40).Select(PutAsync)]).WaitAsync(Limit / 2);
        Assert.Equal(4, _node.Disks.Report().Count);
        Assert.NotEqual(0, hung);
        Assert.Equal(0, onPool);
    }

    private static bool IsOn(int disk, DiskCall call) => call.Path.Contains($"/disk-{disk}/", StringComparison.Ordinal);

    private static byte[] BodyOf(int key) => Noise.Bytes(key % 8 == 0 ? 300_000 : 20_000, key);

    private Dictionary<uint, long> Lacking() => WorkLeft.Lacking(_node.Reports.LastSeen!, [_node.Reports.Own()]);

    private async Task PutAsync(int key)
    {
        byte[] body = BodyOf(key);
        await using IStagedObject staged = await _node.Store.StageAsync(_bucket, new MemoryStream(body), body.Length, default);
        var put = new PutVersion { Bucket = "data", BucketId = _bucket.Id, Version = new VersionRow { Key = $"{key}" } };
        Assert.Equal(ResultCode.ResultOk, (await _node.Store.PutAsync(staged, put, default)).Code);
    }

    private Task ReadAllAsync() => Task.WhenAll(Enumerable.Range(0, Objects).Select(async key =>
    {
        await using IObjectReader reader = await _node.Store.OpenAsync(
            new GetVersion { Bucket = "data", Key = $"{key}", WithData = true }, default);
        await reader.StartAsync(0, (long)reader.Version.Version.Size, default);
        using var body = new MemoryStream();
        var output = PipeWriter.Create(body);
        await reader.CopyToAsync(output, default);
        await output.CompleteAsync();
        Assert.True(body.ToArray().AsSpan().SequenceEqual(BodyOf(key)), $"object {key} has wrong bytes");
    }));
}
