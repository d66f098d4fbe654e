namespace Predastore.Shards.Segments;

/// <summary>The shards that a disk has lately refused for lack of space, so that room can be made. Not thread-safe.</summary>
internal sealed class RefusedShards
{
    private const long KeptMs = 7000;

    private (long Bytes, long UntilMs) _smallest, _largest;

    /// <summary>The size of the smallest one; 0 if there is none.</summary>
    public long Smallest => Current(_smallest) is > 0 and var bytes ? bytes : Current(_largest);

    /// <summary>The size of the largest one, which may never fit.</summary>
    public long Largest => Math.Max(Current(_smallest), Current(_largest));

    public void Refuse(long sizeHint)
    {
        (long Bytes, long) shard = (Math.Max(1, sizeHint), Environment.TickCount64 + KeptMs);
        if (Current(_smallest) == 0 || shard.Bytes <= _smallest.Bytes)
            _smallest = shard;
        if (shard.Bytes >= Current(_largest))
            _largest = shard;
    }

    public void Accept(long sizeHint)
    {
        if (Math.Max(1, sizeHint) >= _smallest.Bytes)
            _smallest = default;
        if (Math.Max(1, sizeHint) >= _largest.Bytes)
            _largest = default;
    }

    private static long Current((long Bytes, long UntilMs) shard) => Environment.TickCount64 < shard.UntilMs ? shard.Bytes : 0;
}
