using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;

namespace Predastore.Actors.Rewind;

/// <summary>All that the <see cref="ExpiryJob"/> knows of the world.</summary>
/// <param name="Rows">The metadata.</param>
/// <param name="Changes">A number that changes whenever a bucket or its history may have changed.</param>
/// <param name="Reports">Asks all nodes for their free space. Those that do not respond are missing.</param>
/// <param name="Clock">Judges the wall clock.</param>
/// <param name="Time">The wall clock and the monotonic clock.</param>
/// <param name="HurryGarbageCollection">Asks for an extra round of it, and returns at once.</param>
internal sealed record ExpiryParts(
    ILeaderRows Rows, Func<ulong> Changes, Func<CancellationToken, Task<IReadOnlyDictionary<uint, NodeReport>>> Reports,
    ClockGuard Clock, TimeProvider Time, Action HurryGarbageCollection)
{
    private readonly long _started = Time.GetTimestamp();

    /// <summary>The wall clock, in Unix milliseconds.</summary>
    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The monotonic clock.</summary>
    public long UptimeMs => (long)Time.GetElapsedTime(_started).TotalMilliseconds;
}
