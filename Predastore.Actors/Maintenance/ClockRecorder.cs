using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Keeps the <see cref="ClockRecord"/> current, and logs a clock that has jumped. Only a node whose clock agrees with the others
/// records it, so every node may try.
/// </summary>
internal sealed partial class ClockRecorder(MaintenanceParts parts, Func<ClockGuard> guard, ILogger log)
{
    private readonly ClockGuard _guard = guard();
    private bool _hasJumped;

    public Job Job => new("record of the time", JobEffects.None, TimeSpan.FromSeconds(10), round => LookAsync(round.Cancel))
    {
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    /// <summary>Makes the first record, as soon as <see cref="Feature.ClockChecks"/> is in force.</summary>
    public Task BeginAsync(CancellationToken cancel) => RecordAsync(guard(), cancel);

    /// <summary>Records the time if that is due. One call at a time.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        if (parts.Cluster.Current is not { FeatureLevel: >= Feature.ClockChecks, Counters: var counters })
            return;
        long nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        bool hasJumped = counters.IsClockAhead(nowMs) || counters.IsClockBehind(nowMs);
        if (hasJumped && !_hasJumped)
            LogJump(log, (nowMs - counters.Clock.LastMs) / (double)TimeSpan.MillisecondsPerDay);
        _hasJumped = hasJumped;
        if (counters.Clock?.IsDue(nowMs) != false)
            await RecordAsync(_guard, cancel).ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The clock has jumped by {Days:0.##} days since the last recorded time. "
            + "Correct it, or run 's3d admin recovery accept-clock' if it is correct")]
    private static partial void LogJump(ILogger log, double days);

    private async Task RecordAsync(ClockGuard clock, CancellationToken cancel)
    {
        if (await clock.MayActAsync(cancel).ConfigureAwait(false))
            await parts.ProposeAsync(new Command { RecordClock = new RecordClock() }, cancel).ConfigureAwait(false);
    }
}
