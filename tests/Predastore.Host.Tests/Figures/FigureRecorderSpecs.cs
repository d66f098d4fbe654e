using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Features.Figures;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Figures;

public sealed class FigureRecorderSpecs
{
    private const string Folder = "/hdd1/node";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_060_000));
    private readonly MemoryDisk _disk = new();
    private readonly DriveWakeups _wakeups = new(() => ["/hdd1/disk", "/hdd2/disk"], "/ssd/db", path => path.Split('/')[1]);
    private readonly FigureStore _store;
    private readonly FigureRecorder _recorder;
    private JobRound _last = new(default);
    private bool _mayWrite = true;

    public FigureRecorderSpecs()
    {
        _disk.CreateDurableDirectory(Folder);
        _store = new(new FigureFile(_disk, Folder), new DiskQueue("test", 1, TimeProvider.System));
        _recorder = new(_store, Interval, _time)
        {
            Take = _ => Task.FromResult(new FigureSample { SpanMs = 240_000 }),
            WhenAwake = _ => Task.FromResult(_wakeups.WhenAwake(Folder)),
            MayWrite = () => _mayWrite,
        };
    }

    private int Saved => new FigureFile(_disk, Folder).Load().Samples.Count();

    [Theory]
    [InlineData("/ssd/node", true, true)]
    [InlineData("/hdd2/node", false, true)]
    [InlineData("/hdd1/node", false, false)]
    [InlineData("/another-partition/node", false, true)]
    public void File_should_wait_for_its_drive_unless_that_holds_only_the_replica(string folder, bool atOnce, bool afterDisk2)
    {
        Task awake = _wakeups.WhenAwake(folder);
        Assert.Equal(atOnce, awake.IsCompleted);
        _wakeups.Written("/hdd2/disk");
        Assert.Equal(afterDisk2, awake.IsCompleted);
    }

    [Fact]
    public void Replica_on_a_data_disk_should_not_make_that_disk_count_as_awake()
        => Assert.False(new DriveWakeups(() => ["/hdd/disk"], "/hdd/db", _ => "hdd").WhenAwake("/hdd/node").IsCompleted);

    [Fact]
    public async Task Idle_disk_should_get_no_call_until_something_else_wakes_it()
    {
        await RoundAsync();
        int calls = 0;
        _disk.Fault = _ => ++calls < 0 ? new IOException() : null;
        await IntervalsAsync(144);
        Assert.Equal(
            Enumerable.Range(0, 144).Select(at => 1_800_000_000_000 + (at * 300_000L)),
            _store.Between(0, long.MaxValue).Select(one => one.StartMs));
        Assert.Equal((0, false), (calls, _last.Wake!.IsCompleted));

        _time.Advance(TimeSpan.FromMinutes(1));
        await WakeAsync();
        Assert.True(calls > 0);
        Assert.Equal((144, TimeSpan.FromMinutes(4)), (Saved, _last.Pause));

        // That write is long over by the next sample.
        await IntervalsAsync(1);
        Assert.Equal(144, Saved);
    }

    [Fact]
    public async Task Full_disk_should_only_delay_the_saving()
    {
        await RoundAsync();
        await IntervalsAsync(3);
        _disk.CapacityBytes = 0;
        await WakeAsync();
        Assert.StartsWith("new samples are kept only in memory", _last.Fault);

        _disk.CapacityBytes = 1 << 20;
        await IntervalsAsync(1);
        await WakeAsync();
        Assert.Equal((4, null), (Saved, _last.Fault));
    }

    [Fact]
    public async Task File_that_could_not_be_opened_at_the_start_should_not_be_overwritten()
    {
        var old = new FigureRing();
        old.Add(FigureFileSpecs.At(-9));
        new FigureFile(_disk, Folder).Save(old.TakeUnsaved());
        _disk.Fault = _ => new IOException("broken");
        await RoundAsync();
        Assert.EndsWith("broken", _last.Fault);

        _disk.Fault = null;
        await IntervalsAsync(2);
        await WakeAsync();
        Assert.Equal(3, Saved);
    }

    [Fact]
    public async Task Stop_should_save_the_last_requests_but_nothing_before_the_feature_level()
    {
        _mayWrite = false;
        await RoundAsync();
        await IntervalsAsync(2);
        await WakeAsync();
        await _recorder.StopAsync(() => new());
        Assert.Empty(_disk.Files());

        _mayWrite = true;
        _time.Advance(TimeSpan.FromMinutes(1));
        await _recorder.StopAsync(() => FigureFileSpecs.At(0));
        Assert.Equal(3, Saved);
    }

    private Task RoundAsync() => _recorder.Job.Round(_last = new JobRound(default));

    private Task WakeAsync()
    {
        _wakeups.Written("/hdd1/disk");
        return RoundAsync();
    }

    private async Task IntervalsAsync(int count)
    {
        for (int done = 0; done < count; done++)
        {
            _time.Advance(_last.Pause!.Value);
            await RoundAsync();
        }
    }
}
