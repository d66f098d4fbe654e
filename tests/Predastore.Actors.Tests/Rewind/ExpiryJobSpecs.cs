using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

public sealed class ExpiryJobSpecs : IDisposable
{
    private const int Window = 600;
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly LeaderBench _leader = new(Window);
    private readonly BucketRow _bucket;

    public ExpiryJobSpecs() => _leader.Delete(_bucket = _leader.Fill("b", 3), 3);

    public void Dispose() => _leader.Dispose();

    [Fact]
    public async Task History_should_last_one_window_and_then_leave_nothing_to_do()
    {
        _leader.Run(new() { DeleteBucket = new() { Name = "b" } });
        await _leader.PassAsync(Window - 1);
        Assert.Equal((3, 1), (_leader.HistoryRows, _leader.Totals().DeletedBuckets));

        await _leader.PassAsync(Window / 5);
        Assert.Equal((0, 0, LeaderBench.DiskBytes), (_leader.HistoryRows, _leader.Totals().DeletedBuckets, _leader.FreeBytes));

        (int commands, int pages) = (_leader.Proposed.Count, _leader.BucketPages);
        await _leader.PassAsync(Window);
        Assert.Equal((commands, pages), (_leader.Proposed.Count, _leader.BucketPages));
    }

    [Fact]
    public async Task Idle_history_should_cost_one_command_and_one_list_in_five_minutes()
    {
        _leader.Set(_bucket, RewindSetting.DefaultSeconds);
        await _leader.PassAsync(400);
        (int commands, int pages) = (_leader.Proposed.Count, _leader.BucketPages);
        ulong changes = _leader.Bench.Store.News.Changes;
        await _leader.PassAsync(1500);

        // A change would be copied to the data disks.
        Assert.Equal(changes, _leader.Bench.Store.News.Changes);
        Assert.Equal((commands + 5, pages + 5), (_leader.Proposed.Count, _leader.BucketPages));
    }

    [Fact]
    public async Task History_should_expire_on_a_server_that_runs_only_briefly()
    {
        for (int start = 0; start < 25; start++)
        {
            _leader.Restart();
            await _leader.PassAsync(40);
        }

        Assert.Equal(0, _leader.HistoryRows);
    }

    [Fact]
    public async Task Unlock_should_take_effect_after_one_window_also_beyond_the_first_page_of_buckets()
    {
        BucketRow last = Enumerable.Range(0, 1001).Select(number => _leader.Bench.Bucket($"b{number}")).ToArray()[^1];
        _leader.Set(last, 30, locked: true);
        _leader.Set(last, 30);
        await _leader.PassAsync(29);
        Assert.Equal(last.Id, Assert.Single(_leader.Totals().Pending).BucketId);
        await _leader.PassAsync(15);
        Assert.False(_leader.RowOf(last).Setting.Locked);
    }

    [Theory]
    [InlineData(365, 0)]
    [InlineData(-365, 0)]
    [InlineData(1, -1)]
    public async Task Wrong_clock_should_change_nothing_until_it_is_corrected(int days, int peerDays)
    {
        (_leader.Bench.NowMs, _leader.PeersAhead) = (_leader.Bench.NowMs + (days * Day), TimeSpan.FromDays(peerDays));
        await _leader.PassAsync(5 * Window);
        Assert.Empty(_leader.Proposed);

        (_leader.Bench.NowMs, _leader.PeersAhead) = (_leader.Bench.NowMs - (days * Day), TimeSpan.Zero);
        await _leader.PassAsync(Window);
        Assert.Equal(0, _leader.HistoryRows);
    }

    [Fact]
    public async Task Believable_jump_should_leave_half_the_window()
    {
        _leader.Bench.NowMs += 30 * Day;
        await _leader.PassAsync((Window / 2) - 1);
        Assert.Equal(3, _leader.HistoryRows);
        await _leader.PassAsync(Window / 5);
        Assert.Equal(0, _leader.HistoryRows);
    }

    [Theory]
    [InlineData(30)]
    [InlineData(365)]
    public async Task Corrected_clock_should_date_changes_again_promptly_and_expire_those_from_the_future(int days)
    {
        _leader.Bench.NowMs += days * Day;
        _leader.Delete(_leader.Fill("future", 1), 1);
        _leader.Bench.NowMs -= days * Day;
        await _leader.PassAsync(2);
        Assert.InRange(_leader.Counters.Rewind.NewestSecond, 0, _leader.Bench.NowMs / 1000);
        Assert.Equal(4, _leader.HistoryRows);

        await _leader.PassAsync(5 * Window);
        Assert.Equal(0, _leader.HistoryRows);
    }

    [Fact]
    public async Task Turning_rewind_off_should_free_the_history_whatever_the_clock()
    {
        _leader.Bench.NowMs += 365 * Day;
        _leader.Set(_bucket, 0);
        await _leader.PassAsync(1);
        Assert.Equal(0, _leader.HistoryRows);
    }
}
