using Predastore.Actors.Raft;
using Predastore.Shards;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// A bounded buffer of the entries that a replica has applied last, from which the copies read. It decouples them from the apply
/// path: a copy that falls too far behind restarts from a snapshot, so a slow disk never delays a request. Thread-safe.
/// </summary>
internal sealed class RecentLog(long bytesMax)
{
    public const int ReplyBytes = 4 << 20;

    // This much is kept after a release, so that a disk that was briefly offline can continue its copy.
    private const int KeptBytes = 4 << 20;
    private const int EntryOverheadBytes = 128;

    private static readonly TimeSpan OverflowHolds = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];
    private long _bytes;
    private long? _overflowedAt;

    // A copy that has this index is current. Later entries are only bookkeeping.
    private ulong _requiredIndex;

    public RecentLog() : this(MachineLimits.Current.Scaled(64 << 20, least: 2 * KeptBytes))
    {
    }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>True if it has lately dropped entries for lack of room.</summary>
    public bool IsOverflowing
    {
        get
        {
            lock (_lock)
                return _overflowedAt is { } at && Time.GetElapsedTime(at) < OverflowHolds;
        }
    }

    /// <param name="entries">Consecutive. They may repeat earlier ones, or follow a gap.</param>
    /// <param name="isChange">False for the bookkeeping of an idle cluster, which is only written with the next change.</param>
    public void Add(IReadOnlyList<Entry> entries, bool isChange)
    {
        lock (_lock)
        {
            for (int at = 0; at < entries.Count; at++)
            {
                Entry entry = entries[at];
                ulong next = _entries.Count == 0 ? entry.Index : _entries[^1].Index + 1;
                if (entry.Index < next)
                    continue;
                if (entry.Index > next)
                    Drop(ulong.MaxValue, 0);
                _entries.Add(entry);
                _bytes += BytesOf(entry);
                if (isChange)
                    _requiredIndex = entry.Index;
            }

            if (_bytes <= bytesMax)
                return;
            Drop(_entries[^1].Index, bytesMax * 3 / 4);
            _overflowedAt = Time.GetTimestamp();
        }
    }

    /// <summary>Makes the copies take the entries up to an index, even if they are only bookkeeping.</summary>
    public void Require(ulong index)
    {
        lock (_lock)
            _requiredIndex = Math.Max(_requiredIndex, index);
    }

    /// <summary>Frees the entries before an index, which no copy needs any more.</summary>
    public void Release(ulong index)
    {
        lock (_lock)
            Drop(index, KeptBytes);
    }

    public TailReply Read(TailRequest after)
    {
        lock (_lock)
        {
            if (_entries.Count == 0 || after.Index > _entries[^1].Index)
                return new TailReply { State = TailState.Unavailable };
            if (after.Index + 1 < _entries[0].Index)
                return new TailReply { State = after.Term > _entries[0].Term ? TailState.Diverged : TailState.Gap };
            int next = (int)(after.Index + 1 - _entries[0].Index);
            if (next > 0 && !new MetadataCopyEnd(after.Index, after.Term, after.Checksum, 0).Matches(_entries[next - 1]))
                return new TailReply { State = TailState.Diverged };
            var reply = new TailReply { State = TailState.Complete };
            if (!after.All && after.Index >= _requiredIndex)
                return reply;
            for (long bytes = 0; next < _entries.Count && bytes < ReplyBytes; bytes += BytesOf(_entries[next++]))
                reply.Entries.Add(_entries[next]);
            reply.State = next < _entries.Count ? TailState.More : TailState.Complete;
            return reply;
        }
    }

    private static int BytesOf(Entry entry) => entry.Data.Length + EntryOverheadBytes;

    private void Drop(ulong before, long keptBytes)
    {
        int count = 0;
        while (_bytes > keptBytes && _entries[count].Index < before)
            _bytes -= BytesOf(_entries[count++]);
        _entries.RemoveRange(0, count);
    }
}
