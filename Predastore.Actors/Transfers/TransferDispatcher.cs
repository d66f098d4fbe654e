using Predastore.Shards;

namespace Predastore.Actors.Transfers;

/// <summary>
/// <para>Chooses the node that moves the next data to or from one remote. Start reading here.</para>
/// <para>
/// If the leader moved all data itself, its network would limit replication and migration, and they would slow the metadata down.
/// So it keeps only the order, the limits and the acknowledgements, and hands each transfer to the storage node that has had the
/// fewest bytes. A worker keeps no state, so the caller can run a failed transfer itself. The node that has failed is suspended
/// for this remote only, because the cause may be the remote. Thread-safe.
/// </para>
/// </summary>
public sealed class TransferDispatcher(ITransferNodes nodes, string remote, TimeProvider time)
{
    /// <summary>To hand over a smaller transfer would cost the leader about as much as to run it.</summary>
    public const int BytesMin = 16 << 10;

    private static readonly TimeSpan SuspensionMin = TimeSpan.FromSeconds(5), SuspensionMax = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<uint, (long At, TimeSpan Time)> _suspensions = [];

    // Counted from the worker with the fewest, so that a node that returns does not get all transfers until it has caught up.
    private Dictionary<uint, long> _assignedBytes = [];

    /// <summary>Returns null if this node runs the transfer itself.</summary>
    /// <param name="bytes">The size of its data.</param>
    /// <param name="throttle">Waits for the bandwidth limit. Its exceptions end the transfer, and reach the caller.</param>
    /// <param name="aheadBytes">How many bytes the worker may be granted before it needs them.</param>
    internal Transfer? Assign(long bytes, Func<long, CancellationToken, Task> throttle, long aheadBytes)
    {
        if (bytes < BytesMin)
            return null;
        IReadOnlyList<uint> workers = nodes.Workers();
        lock (_lock)
        {
            List<uint> ready = [.. workers.Where(node => !IsSuspended(node))];
            if (ready.Count == 0)
                return null;
            uint chosen = ready.MinBy(_assignedBytes.GetValueOrDefault);
            long fewest = _assignedBytes.GetValueOrDefault(chosen);
            _assignedBytes = ready.ToDictionary(node => node, node => _assignedBytes.GetValueOrDefault(node) - fewest);
            _assignedBytes[chosen] += bytes;
            return chosen == nodes.Self ? null : new Transfer(this, nodes, chosen, bytes, throttle, aheadBytes, time);
        }
    }

    internal void OnCompleted(uint node)
    {
        lock (_lock)
        {
            if (!IsSuspended(node))
                _suspensions.Remove(node);
        }
    }

    internal void Suspend(uint node, string reason)
    {
        TimeSpan next;
        lock (_lock)
        {
            // Transfers that fail together count once.
            if (IsSuspended(node))
                return;
            next = ExponentialBackoff.Next(_suspensions.GetValueOrDefault(node).Time, SuspensionMin, SuspensionMax);
            _suspensions[node] = (time.GetTimestamp(), next);
        }

        nodes.OnSuspended(node, remote, next, reason);
    }

    private bool IsSuspended(uint node)
        => _suspensions.TryGetValue(node, out (long At, TimeSpan Time) last) && time.GetElapsedTime(last.At) < last.Time;
}
