using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// The range of keys that this node has just copied, for each migration. The deletion at the source follows the copy by it,
/// instead of searching a large bucket. It is only a hint. Thread-safe.
/// </summary>
internal sealed class CopiedRanges
{
    private readonly Dictionary<ulong, (string First, string Last)> _ranges = [];

    public void Add(ulong migration, string key)
    {
        lock (_ranges)
        {
            (string first, string last) = _ranges.GetValueOrDefault(migration, (key, key));
            _ranges[migration] = (KeyRange.Compare(key, first) < 0 ? key : first, KeyRange.Compare(key, last) > 0 ? key : last);
        }
    }

    /// <summary>Removes the range of a migration. Null if nothing was copied since the last call.</summary>
    public (string First, string Last)? Take(ulong migration)
    {
        lock (_ranges)
            return _ranges.Remove(migration, out (string, string) range) ? range : null;
    }
}
