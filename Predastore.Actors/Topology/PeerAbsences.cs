namespace Predastore.Actors.Topology;

/// <summary>
/// What the log says when another node goes and returns. A return has the level of the warning that it ends, so a log that shows
/// only warnings shows both. This outlives the actor system, which a node that was cut off builds again. Thread-safe.
/// </summary>
internal sealed class PeerAbsences
{
    private readonly HashSet<uint> _stopping = [], _absent = [];

    /// <summary>Notes that a node has announced its shutdown.</summary>
    public void Stops(uint node)
    {
        lock (_absent)
            _stopping.Add(node);
    }

    /// <summary>The warning for a node that is silent, or no member any more; null if the log has said enough.</summary>
    public string? Went(uint node, bool isMember)
    {
        lock (_absent)
        {
            bool isNews = _absent.Add(node);
            if (_stopping.Contains(node))
                return isNews ? $"Node {node} has shut down" : null;
            return isMember ? $"Node {node} does not respond" : $"Node {node} is offline";
        }
    }

    /// <summary>The warning for a node that is up; null if it was not missed.</summary>
    public string? Came(uint node)
    {
        lock (_absent)
        {
            _stopping.Remove(node);
            return _absent.Remove(node) ? $"Node {node} is back online" : null;
        }
    }
}
