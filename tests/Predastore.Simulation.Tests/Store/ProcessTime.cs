using Predastore.Testing;

namespace Predastore.Simulation.Tests.Store;

/// <summary>The clock of one process: virtual, a little fast or slow, and set wrong. Its timers die with the process.</summary>
internal sealed class ProcessTime(SimProcess process, VirtualClock clock) : TimeProvider
{
    public static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => clock.Now * process.Host.ClockPerMille / 1000 * TimeSpan.TicksPerMillisecond;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => Start.AddMilliseconds((clock.Now * process.Host.ClockPerMille / 1000) + process.Host.ClockOffsetMs);

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        => new VirtualTimer(
            (due, action) => process.After((long)due.TotalMilliseconds * 1000 / process.Host.ClockPerMille, action),
            () => callback(state)).Start(dueTime, period);
}
