using Predastore.Shards;

namespace Predastore.Actors.Health;

/// <summary>
/// Decides from probe latencies which targets, either nodes or disks, are much slower than the others. A probe is late only in
/// comparison with the median of the other targets, so uniform overload marks nothing. A target has at most one probe in flight,
/// so a single long stall marks nothing either. The caller passes the time. Not thread-safe.
/// </summary>
/// <param name="lateFrom">A probe that takes less is never late.</param>
/// <param name="recoverAfter">How long a slow target must be fast before it is used again, unless it has relapsed.</param>
internal sealed class SlowDetector(TimeSpan lateFrom, TimeSpan recoverAfter)
{
    /// <summary>For how long a measurement is used.</summary>
    public static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(5);

    private const int LateFactor = 8;

    // A slow target stays slow while it is late a fifth of the time. To become slow it must be late more than half of the time.
    private const int LateWeightWhileSlow = 4;
    private const int RelapsesMax = 5;

    private static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LateStepMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RelapseWithin = TimeSpan.FromMinutes(30);

    private readonly SortedDictionary<uint, Target> _targets = [];

    public IEnumerable<uint> Slow => _targets.Where(target => target.Value.IsSlow).Select(target => target.Key);

    /// <summary>Targets that were recently late, but are not slow yet.</summary>
    public IEnumerable<uint> Undecided => _targets
        .Where(target => target.Value is { IsSlow: false, Score.Ticks: > 0 }).Select(target => target.Key);

    /// <summary>How late this process runs its own timers. Its measurements may be off by as much.</summary>
    public TimeSpan ObserverLag { get; set; }

    /// <summary>The latencies of comparable targets that other nodes have measured.</summary>
    public IReadOnlyList<TimeSpan> References { get; set; } = [];

    /// <summary>The moving average after one more sample.</summary>
    public static TimeSpan Smooth(TimeSpan average, TimeSpan sample) => (average + sample) / 2;

    /// <summary>The current latency of each target that was probed recently.</summary>
    public IEnumerable<TimeSpan> Latencies(TimeSpan now, uint? except = null)
    {
        foreach ((uint id, Target target) in _targets)
        {
            // During a stall of all targets, the first response must not be compared with the latencies from before the stall.
            if (id != except && now - target.MeasuredAt < FreshFor)
                yield return Max(target.Latency, now - (target.ProbedSince ?? now));
        }
    }

    /// <summary>Forgets the targets that are offline or removed.</summary>
    public void Retain(IReadOnlyCollection<uint> ids)
    {
        foreach (uint id in _targets.Keys.Except(ids).ToArray())
            _targets.Remove(id);
    }

    /// <summary>Notes the start of a probe. Returns false if the previous probe is still in flight.</summary>
    public bool TryBegin(uint id, TimeSpan now)
    {
        if (!_targets.TryGetValue(id, out Target? target))
            _targets[id] = target = new Target { EndedAt = now };
        if (target.ProbedSince is not null)
            return false;
        target.ProbedSince = now;
        return true;
    }

    /// <summary>Notes the end of a probe. A failure is not late, because failed nodes and disks are handled elsewhere.</summary>
    public void End(uint id, bool succeeded, TimeSpan now)
    {
        if (!_targets.TryGetValue(id, out Target? target) || target.ProbedSince is not { } began)
            return;
        TimeSpan latency = now - began, step = now - target.EndedAt;
        (target.ProbedSince, target.EndedAt) = (null, now);
        if (succeeded)
        {
            target.Latency = now - target.MeasuredAt < FreshFor ? Smooth(target.Latency, latency) : latency;
            target.MeasuredAt = now;
        }

        // The threshold is halved for a slow target, so that one near the threshold does not flap.
        if (succeeded && IsLate(id, target.IsSlow ? 2 * latency : latency, now))
            CountLate(target, Min(step, LateStepMax), now);
        else
            CountFast(target, Min(step, FreshFor), now);
    }

    private bool IsLate(uint id, TimeSpan latency, TimeSpan now)
    {
        if (latency < lateFrom)
            return false;
        TimeSpan[] others = [.. Latencies(now, except: id).Concat(References).Order()];
        return others.Length > 0 && latency >= LateFactor * Max(others[others.Length / 2], ObserverLag);
    }

    private void CountLate(Target target, TimeSpan step, TimeSpan now)
    {
        if (target.IsSlow)
        {
            target.Score = Min(target.Score + (LateWeightWhileSlow * step), RecoveryTime(target));
            return;
        }

        target.Score += step;
        if (target.Score < SlowAfter)
            return;
        target.Relapses = now - target.RecoveredAt < RelapseWithin ? Math.Min(target.Relapses + 1, RelapsesMax) : 0;
        (target.IsSlow, target.Score) = (true, RecoveryTime(target));
    }

    private static void CountFast(Target target, TimeSpan step, TimeSpan now)
    {
        target.Score = Max(TimeSpan.Zero, target.Score - step);
        if (target is { IsSlow: true, Score.Ticks: 0 })
            (target.IsSlow, target.RecoveredAt) = (false, now);
    }

    // A target that is slow only under load looks healthy while it is avoided, so each relapse doubles the time.
    private TimeSpan RecoveryTime(Target target) => ExponentialBackoff.Delay(target.Relapses, recoverAfter, TimeSpan.MaxValue);

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private sealed class Target
    {
        public bool IsSlow { get; set; }

        /// <summary>The time spent late minus the time spent fast. While slow, the time left until recovery.</summary>
        public TimeSpan Score { get; set; }

        public TimeSpan Latency { get; set; }

        public TimeSpan? MeasuredAt { get; set; }

        public TimeSpan? ProbedSince { get; set; }

        public TimeSpan EndedAt { get; set; }

        public TimeSpan? RecoveredAt { get; set; }

        public int Relapses { get; set; }
    }
}
