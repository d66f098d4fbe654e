using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>How far each pass has searched each history, so that it skips the rows that stay. Not thread-safe.</summary>
internal sealed class EvictionCursors
{
    private const long RowsPerRestMs = 2;

    private readonly Dictionary<(ulong Bucket, EvictionPass Pass), ulong> _next = [];
    private bool _wasRestarted;
    private long _restsUntilMs;

    /// <summary>The log index at which the search continues.</summary>
    public ulong this[RewindRow bucket, EvictionPass pass]
    {
        get => _next.GetValueOrDefault(
            (bucket.BucketId, pass), _wasRestarted ? 0 : bucket.EvictedUntil.ElementAtOrDefault((int)pass));
        set => _next[(bucket.BucketId, pass)] = value;
    }

    /// <summary>Protected or shared rows may have become evictable. A long history is reread less often.</summary>
    public bool TryRestart(RewindRow[] buckets, long uptimeMs)
    {
        if (uptimeMs < _restsUntilMs)
            return false;
        _next.Clear();
        (_wasRestarted, _restsUntilMs) = (true, uptimeMs + (buckets.Sum(bucket => bucket.Rows) / RowsPerRestMs));
        return true;
    }

    /// <summary>Forgets the other buckets.</summary>
    public void Keep(RewindRow[] buckets)
    {
        foreach (var gone in _next.Keys.ExceptBy(buckets.Select(bucket => bucket.BucketId), key => key.Bucket).ToList())
            _next.Remove(gone);
    }
}
