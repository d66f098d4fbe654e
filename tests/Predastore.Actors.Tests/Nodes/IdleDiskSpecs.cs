using System.Collections.Concurrent;
using Akka.Configuration;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Tests.Hosting;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Actors.Tests.Nodes;

/// <summary>A node whose boot counts are due every 20 ms instead of every minute.</summary>
[Trait("Tier", "Full")]
public sealed class IdleDiskSpecs : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _temp = new();
    private readonly LoopbackCluster _cluster = new(1);
    private readonly FaultDisk _disk = new(new FileDisk());
    private ClusterNode _node = null!;

    private JobState? Job => _node.Jobs.States.FirstOrDefault(job => job.Name == "boot count of storage 1");

    private long Rounds => Job?.Rounds ?? 0;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Disk_should_be_written_only_after_a_change()
    {
        await StartAsync(idleInterval: "12h");
        ConcurrentQueue<(string Path, long Round)> writes = new([("", Rounds)]);
        _disk.Fault = call =>
        {
            if (IsWrite(call))
                writes.Enqueue((call.Path, Rounds));
            return null;
        };
        await Poll.UntilAsync(() => Rounds >= writes.Last().Round + 20, Limit, () => $"the end of writes like {writes.Last()}");

        writes.Clear();
        await _node.Store.ExecuteAsync(new Command { CreateBucket = new CreateBucket { Name = "data", Owner = "1" } }, default);
        await Poll.UntilAsync(() => writes.Any(write => write.Path.Contains(IdentityFile.Name, StringComparison.Ordinal)), Limit);
    }

    [Fact]
    public async Task First_commit_on_an_idle_disk_should_end_the_pause_before_its_next_count()
    {
        await StartAsync(idleInterval: "12h");
        Task? wake = null;
        await Poll.UntilAsync(() => (wake = Job?.Round?.Wake) is { IsCompleted: false }, Limit, "an idle round");

        SegmentStore store = _node.Disks.Open()[1].Store;
        ExtentWriter writer = store.Reserve(new ExtentRequest(default, 1, Guid.NewGuid(), 1, 1));
        await writer.WriteAsync(new byte[100]);
        writer.Complete();
        Assert.Equal(CommitOutcome.Committed, store.Commit([new CommitRequest(writer.Id, 100, 1)])[0].Outcome);

        Assert.True(wake!.IsCompleted);
    }

    [SkippableFact]
    public async Task Idle_disk_should_not_be_read()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It needs Linux.");
        await StartAsync(idleInterval: "12h", new FileDisk());
        ConcurrentQueue<(string Path, long Round)> reads = new([("", Rounds)]);

        // inotify also reports listings, and reads from the page cache.
        using var watcher = new FileSystemWatcher(_node.Disks.Open()[1].Folder) { NotifyFilter = NotifyFilters.LastAccess };
        watcher.Changed += (_, read) => reads.Enqueue((read.FullPath, Rounds));
        watcher.EnableRaisingEvents = true;
        await _node.Store.ExecuteAsync(new Command { CreateBucket = new CreateBucket { Name = "data", Owner = "1" } }, default);

        await Poll.UntilAsync(() => Rounds >= reads.Last().Round + 20, Limit, () => $"the end of reads like {reads.Last()}");
        Assert.Contains(reads, read => Path.GetFileName(read.Path) == IdentityFile.Name);
    }

    [Fact]
    public async Task Disk_that_breaks_while_idle_should_fail_at_its_next_count()
    {
        await StartAsync(idleInterval: "200ms");
        _disk.Fault = call => IsWrite(call) && Path.GetFileName(call.Path) is "identity.new" or ".health-probe"
            ? new IOException("EIO", 5)
            : null;

        await Poll.UntilAsync(() => _node.Disks.HasFailed(1), Limit);
        Assert.False(_node.Disks.HasFailed(2));
    }

    private static bool IsWrite(DiskCall call)
        => call.Kind is DiskCallKind.Write or DiskCallKind.Sync && call.Path.Contains("/disk-1/", StringComparison.Ordinal);

    private async Task StartAsync(string idleInterval, IDisk? disk = null)
    {
        ClusterNodeSettings settings = ClusterNodeSpecs.SettingsOf(_cluster, _temp.Path, [1, 2]);
        Config hocon = ConfigurationFactory.ParseString(
            $"predastore.count-interval = 20ms, predastore.idle-count-interval = {idleInterval}");
        NodeSettings system = settings.System with { Trust = null, Timing = TimingProfile.Alone, Overrides = hocon };
        _node = await ClusterNode.StartAsync(settings with { Disk = disk ?? _disk, System = system }, _cluster.Logs, default);
        await Poll.UntilAsync(() => _node.IsReady, Limit);
    }
}
