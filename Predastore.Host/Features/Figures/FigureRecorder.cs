using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// Takes a sample at the end of each interval, and saves it once that wakes no drive. It reads the file at the start and writes
/// it at the stop, when the node uses its disks anyway. Thread-safe.
/// </summary>
/// <param name="store">Gets the samples.</param>
/// <param name="interval">Between two samples.</param>
/// <param name="time">The clock.</param>
internal sealed class FigureRecorder(FigureStore store, TimeSpan interval, TimeProvider time)
{
    private static readonly TimeSpan DiskWaitMax = TimeSpan.FromSeconds(30), StopWaitMax = TimeSpan.FromSeconds(2);

    // Rates over a shorter time are noise, and repeated queries must not keep the nodes busy.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly long _intervalMs = (long)interval.TotalMilliseconds;
    private Task _sampling = Task.CompletedTask;
    private long _sampledAt = time.GetTimestamp();
    private (long Since, TimeSpan Pause)? _due;
    private Task? _awake;

    /// <summary>Samples the cluster.</summary>
    public required Func<CancellationToken, Task<FigureSample>> Take { get; init; }

    /// <summary>See <see cref="DriveWakeups.WhenAwake"/>.</summary>
    public required Func<CancellationToken, Task<Task>> WhenAwake { get; init; }

    /// <summary>False until the cluster has the feature level of the file.</summary>
    public required Func<bool> MayWrite { get; init; }

    public Job Job => new("history of figures", JobEffects.None, interval, RoundAsync) { FirstPause = TimeSpan.Zero };

    /// <summary>Brings the samples up to now.</summary>
    public Task SampleAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            // It ends within its own timeouts. A caller that gives up must not cost the others their sample.
            if (_sampling.IsCompleted && time.GetElapsedTime(_sampledAt) >= Fresh)
                _sampling = Task.Run(async () => Add(await Take(CancellationToken.None)), CancellationToken.None);
            return _sampling.WaitAsync(cancel);
        }
    }

    /// <summary>Saves what is left. Call it after the job has ended.</summary>
    /// <param name="last">Samples the requests since the last sample.</param>
    public async Task StopAsync(Func<FigureSample> last)
    {
        lock (_lock)
        {
            if (_sampling.IsCompleted && last() is { Requests.Requests: > 0 } sample)
                Add(sample);
        }

        if (store.HasUnsaved && MayWrite())
            _ = await SyncAsync(StopWaitMax, writes: true, CancellationToken.None);
    }

    private async Task RoundAsync(JobRound round)
    {
        if (_due is not var (since, pause))
        {
            round.Fault = await SyncAsync(DiskWaitMax, writes: false, round.Cancel);
            Schedule();
        }
        else if (time.GetElapsedTime(since) >= pause - (interval / 10))
        {
            await SampleAsync(round.Cancel);
            Schedule();
        }

        if (store.HasUnsaved && MayWrite())
            round.Fault = await SaveIfAwakeAsync(round.Cancel);
        round.Wake = _awake;
        round.Pause = TimeSpan.FromTicks(Math.Max(1, (_due!.Value.Pause - time.GetElapsedTime(_due.Value.Since)).Ticks));
    }

    // All nodes sample at the same times of day, so that their intervals can stand in for each other.
    private void Schedule()
    {
        long leftMs = _intervalMs - (time.GetUtcNow().ToUnixTimeMilliseconds() % _intervalMs);
        _due = (time.GetTimestamp(), TimeSpan.FromMilliseconds(leftMs < _intervalMs / 4 ? leftMs + _intervalMs : leftMs));
    }

    private void Add(FigureSample sample)
    {
        _sampledAt = time.GetTimestamp();
        long middleMs = time.GetUtcNow().ToUnixTimeMilliseconds() - (Math.Min(sample.SpanMs, _intervalMs) / 2);
        sample.StartMs = middleMs - (middleMs % _intervalMs);
        store.Add(sample);
    }

    private async Task<string?> SaveIfAwakeAsync(CancellationToken cancel)
    {
        if (!(_awake ??= await WhenAwake(cancel)).IsCompleted)
            return null;
        _awake = null;
        return await SyncAsync(DiskWaitMax, writes: true, cancel);
    }

    // The health of the disks reports a disk that is full or broken, so the job itself does not fail.
    private async Task<string?> SyncAsync(TimeSpan waitMax, bool writes, CancellationToken cancel)
    {
        try
        {
            await store.SyncAsync(writes).WaitAsync(waitMax, time, cancel);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or TimeoutException
            or Shards.Disk.DiskTimeoutException)
        {
            return $"new samples are kept only in memory until their file can be used: {error.Message}";
        }
    }
}
