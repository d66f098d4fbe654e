using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;

namespace Predastore.Actors.Objects;

/// <summary>
/// Chooses the K shards that a download reads. It prefers those on this node, also parity, because decoding costs far less than
/// TLS at both ends. It avoids shards that have failed this download or were late, and slow disks.
/// Thread-safe; what it remembers is a hint.
/// </summary>
internal sealed class ShardChoice(IShardAccess shards, int total)
{
    // One late piece is noise, and a change of shards costs a connection.
    private const int LateMax = 2;

    private readonly int[] _late = new int[total];

    /// <summary>The best K shards, those of other nodes first; fewer if the row has no more.</summary>
    public int[] Best(DataRow row)
    {
        // The rank in the high bits and the shard in the low byte, so that one sort orders by both.
        Span<int> ranked = stackalloc int[total];
        int count = 0;
        for (int shard = 0; shard < total; shard++)
            if (!row.Missing.Contains((uint)shard))
                ranked[count++] = (RankOf(row, shard) << 8) | shard;
        ranked[..count].Sort();
        int[] best = new int[Math.Min(count, (int)row.DataShards)];
        for (int at = 0; at < best.Length; at++)
            best[^(at + 1)] = ranked[at] & 0xff;
        return best;
    }

    /// <summary>True if a shard is on a slow disk, and K others are likely to be faster.</summary>
    public bool Bypasses(DataRow row, int shard) => shards.IsSlow(row.Placement[shard]) && !Best(row).Contains(shard);

    /// <summary>Notes whether a piece was complete before the read of a shard.</summary>
    public void Note(int shard, bool late) => _late[shard] = late ? _late[shard] + 1 : 0;

    /// <summary>Notes that a shard could not be read or opened.</summary>
    public void NoteFailure(int shard) => _late[shard] = LateMax;

    private int RankOf(DataRow row, int shard) => (IsDoubtful(row, shard) ? 4 : 0)
        + (shards.IsSlow(row.Placement[shard]) ? 2 : 0) + (shards.IsLocal(row.Placement[shard]) ? 0 : 1);

    private bool IsDoubtful(DataRow row, int shard) => _late[shard] >= LateMax || !shards.IsUsable(row.Placement[shard]);
}
