namespace Predastore.Actors.Raft;

/// <summary>
/// Keeps one end of each snapshot transfer that was cut, until the transfer goes on. What is not taken back in time is disposed,
/// because it pins a state or fills a folder. Thread-safe.
/// </summary>
/// <typeparam name="T">The source or the sink, with what else the transfer needs.</typeparam>
internal sealed class CutTransfers<T>(TimeProvider time) : IDisposable
    where T : class, IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<uint, (T End, ITimer Timer)> _kept = [];
    private bool _disposed;

    /// <summary>How long an end is kept.</summary>
    public TimeSpan Patience { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Takes over the end of the transfer to or from a node. It keeps only one for each node.</summary>
    public void Keep(uint node, T end)
    {
        lock (_lock)
        {
            if (!_disposed && !_kept.ContainsKey(node))
            {
                _kept.Add(node, (end, time.CreateTimer(_ => Drop(node), null, Patience, Timeout.InfiniteTimeSpan)));
                return;
            }
        }

        End(end);
    }

    public bool Has(uint node)
    {
        lock (_lock)
            return _kept.ContainsKey(node);
    }

    /// <summary>Gives an end back; null if there is none.</summary>
    public T? Take(uint node)
    {
        lock (_lock)
        {
            if (!_kept.Remove(node, out (T End, ITimer Timer) kept))
                return null;
            kept.Timer.Dispose();
            return kept.End;
        }
    }

    public void Drop(uint node) => End(Take(node));

    public void DropAll()
    {
        uint[] nodes;
        lock (_lock)
            nodes = [.. _kept.Keys];
        Array.ForEach(nodes, Drop);
    }

    public void Dispose()
    {
        lock (_lock)
            _disposed = true;
        DropAll();
    }

    private static void End(T? end)
    {
        try
        {
            end?.Dispose();
        }
        catch (IOException)
        {
            // The next start of the replica deletes a folder that is left.
        }
    }
}
