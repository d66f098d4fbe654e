using Predastore.Shards;

namespace Predastore.Actors.Raft.Repair;

/// <summary>
/// Spaces the restarts of a node whose drive damages one replica after the other. It outlives those restarts. Not thread-safe.
/// </summary>
public sealed class RepairBackoff(TimeProvider time)
{
    private static readonly TimeSpan First = TimeSpan.FromSeconds(10), Max = TimeSpan.FromHours(1);
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromDays(1);

    private int _repairs;
    private long _lastAt;

    /// <summary>The time that must pass between the last repair and the next.</summary>
    internal TimeSpan Delay => ExponentialBackoff.Delay(_repairs - 1, First, Max, factor: 4);

    internal bool IsDue => _repairs == 0 || time.GetElapsedTime(_lastAt) >= Delay;

    internal void Count()
        => (_repairs, _lastAt) = (time.GetElapsedTime(_lastAt) < ForgottenAfter ? _repairs + 1 : 1, time.GetTimestamp());
}
