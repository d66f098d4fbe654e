using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Compares an index with the segments before the store truncates or deletes any of them. A truncated log or an older file leaves
/// an index that opens without an error and lacks rows. So the audit reads every range that would be discarded. An extent there
/// is dead only if the index has seen its commit.
/// </summary>
internal sealed class IndexAudit(IDisk disk, IOrderedKv index, SegmentTotals totals, SortedDictionary<uint, string> files)
{
    // A crash interrupts at most one group of commits. More unknown shards mean that the index has lost acknowledged ones.
    private const int InterruptedShardsMax = 512;

    // Concurrent uploads commit out of order, so a newer commit may lie before the last known extent.
    private const long LookBackBytes = 32L << 20;

    private const int BufferBytes = 64 << 10;

    private readonly Dictionary<(ulong, Guid), SegmentStore.Candidate> _unknown = [];
    private bool _dropsExtents;

    /// <summary>Segments that could not be read or synced. They must be neither truncated nor deleted.</summary>
    public HashSet<uint> Unreadable { get; } = [];

    /// <summary>Returns the complete, durable shards that the index lacks.</summary>
    /// <param name="knownSequence">The index has seen all commits up to this one.</param>
    /// <param name="countedShardsMax">An index with no more shards always has its rows counted.</param>
    /// <exception cref="InvalidDataException">The index has to be rebuilt.</exception>
    public List<IndexRow> Run(ulong knownSequence, long countedShardsMax)
    {
        uint newest = totals.Segments.Keys.DefaultIfEmpty().Max();
        foreach ((uint number, string path) in files)
        {
            using IDiskFile file = disk.Open(path, DiskOpenMode.ReadOnly);
            long end = totals.Segments.GetValueOrDefault(number).End;
            long from = Math.Max(SegmentHeader.Bytes, number == newest ? end - LookBackBytes : end);
            if (file.Length > end && !SegmentStore.Walk(
                new Segment(disk, number, path, file), from, long.MaxValue, (header, at) => Note(header, at, end, knownSequence)))
                Unreadable.Add(number);
        }

        if (totals.IsStored && (_dropsExtents || totals.Shards <= countedShardsMax) && CountRows() is var rows
            && rows < totals.Shards)
            throw new InvalidDataException($"it has {rows} of its {totals.Shards} rows");
        return [.. _unknown.Values.Select(shard => shard.Rows().Find(row => row.Extents.All(IsDurable))).OfType<IndexRow>()
            .DistinctBy(row => (row.Shard.Key, row.Shard.AttemptId))];
    }

    private void Note(ExtentHeader header, ExtentLocation extent, long end, ulong knownSequence)
    {
        if (header.CommitSequence <= knownSequence && extent.Offset < end)
            return;
        byte[] key = IndexRow.Key(header.Shard.Key, header.Shard.AttemptId);
        if (index.Get(key) is { } value)
        {
            // Compaction has made this copy. If its source is gone, it is the only one.
            IReadOnlyList<ExtentLocation> named = IndexRow.Decode(key, value).Extents;
            if (header.Part < named.Count && !files.ContainsKey(named[(int)header.Part].Segment))
                throw new InvalidDataException($"it does not know that shards have moved to segment {extent.Segment:x8}");
        }
        else if (header.CommitSequence <= knownSequence)
        {
            _dropsExtents = true;
        }
        else
        {
            (ulong, Guid) commit = (header.CommitSequence, header.Shard.AttemptId);
            _unknown.TryAdd(commit, new SegmentStore.Candidate(header));
            _unknown[commit].Add(header, extent);
            if (_unknown.Count > InterruptedShardsMax)
                throw new InvalidDataException($"the segments have more than {InterruptedShardsMax} newer shards");
        }
    }

    private long CountRows()
    {
        long rows = 0;
        using IKvView view = index.View();
        using IKvCursor at = view.CursorBefore([IndexRow.ExtentPrefix]);
        for (at.Seek([IndexRow.ShardPrefix]); at.Valid && at.Key[0] == IndexRow.ShardPrefix; at.Next())
            rows++;
        return rows;
    }

    private bool IsDurable(ExtentLocation extent)
    {
        try
        {
            using IDiskFile file = disk.Open(files[extent.Segment], DiskOpenMode.Existing);
            if (IsTorn(file, extent))
                return false;

            // A process that was killed may have left bytes that only the page cache holds.
            file.Sync();
            return true;
        }
        catch (IOException)
        {
            Unreadable.Add(extent.Segment);
            return false;
        }
    }

    // Space is written only once, so what a power cut has kept from the disk reads as zeros. Ciphertext has no such run.
    private static bool IsTorn(IDiskFile file, ExtentLocation extent)
    {
        ReadOnlySpan<byte> zeros = stackalloc byte[64];
        byte[] buffer = new byte[BufferBytes];
        long end = extent.Offset + ExtentHeader.Bytes + extent.Length;
        for (long at = extent.Offset; at < end; at += buffer.Length)
        {
            Span<byte> piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at));
            if (file.Read(at, piece) < piece.Length
                || piece[(at == extent.Offset ? ExtentHeader.Bytes : 0)..].IndexOf(zeros) >= 0)
                return true;

            // The last sector may hold too few bytes for a run.
            int rest = piece.Length % ExtentHeader.Alignment;
            if (rest >= sizeof(uint) && !piece[^rest..].ContainsAnyExcept((byte)0))
                return true;
        }

        return false;
    }
}
