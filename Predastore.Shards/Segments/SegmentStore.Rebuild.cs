using System.Buffers;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <summary>What <see cref="SegmentStore.RebuildIndex"/> found.</summary>
/// <param name="Shards">Rows written.</param>
/// <param name="Incomplete">Shards of which an extent is missing or torn; not in the index.</param>
/// <param name="Rejected">Complete shards that did not verify; not in the index.</param>
/// <param name="DamagedSegments">Files with a damaged header or a block that cannot be read; their other extents are used all the same.</param>
public sealed record RebuildReport(long Shards, long Incomplete, long Rejected, int DamagedSegments);

/// <content>
/// Rebuilding a lost index from the extents' own headers. What was deleted shortly before may come back, and so may what was
/// about to be committed: both are orphans, which orphan collection removes. Headers are durable with their commit, but a
/// header alone does not prove its bytes: give a verifier, or verify every shard before trusting it.
/// </content>
public sealed partial class SegmentStore
{
    private const int WalkBufferBytes = 1 << 20;
    private const int RebuildBatchRows = 512;

    /// <summary>
    /// Replaces the index of a closed store. The row that makes it count is written last, so a rebuild that is cut short is one
    /// that has to be done again.
    /// </summary>
    /// <exception cref="SegmentStoreException">A segment belongs to another cluster, disk or storage id.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RebuildReport RebuildIndex(
        IDisk disk, IOrderedKvFactory kv, SegmentStoreOptions options, IExtentVerifier? verifier = null)
    {
        Validate(options);
        CreateSegmentsFolder(disk, options);
        kv.Delete(options.IndexPath);
        using var index = kv.Open(options.IndexPath, new OrderedKvOptions());
        var scratch = $"{options.IndexPath}.found";
        RebuildReport report;
        using (var found = new FoundExtents(kv, scratch))
            report = Fill(index, found, disk, options, verifier);
        kv.Delete(scratch);
        new SequenceFile(disk, options.Directory).Delete();
        index.Write(new KvBatch().Put(StoreKey, StoreRow(options)), sync: true);
        return report;
    }

    private static RebuildReport Fill(
        IOrderedKv index, FoundExtents found, IDisk disk, SegmentStoreOptions options, IExtentVerifier? verifier)
    {
        var segments = new Dictionary<uint, Segment>();
        var damaged = 0;
        try
        {
            foreach (var (number, path) in ListSegments(disk, options.Directory))
            {
                var segment = segments[number] = new Segment(disk, number, path, disk.Open(path, DiskOpenMode.ReadOnly));
                damaged += CheckHeader(segment, options) & Walk(segment, SegmentHeader.Bytes, long.MaxValue, found.Add) ? 0 : 1;
            }
            return WriteIndex(index, Candidates(found), segments, verifier) with { DamagedSegments = damaged };
        }
        finally
        {
            foreach (var segment in segments.Values)
                segment.Retire(unlink: false);
        }
    }

    // If a compaction was interrupted, an extent may have a copy. The one in the lower segment comes first, and it is durable.
    private static IEnumerable<Candidate> Candidates(FoundExtents found)
    {
        Candidate? candidate = null;
        foreach (var (header, extent) in found.Sorted())
        {
            if (candidate is not null && !candidate.IsOfCommit(header))
            {
                yield return candidate;
                candidate = null;
            }
            (candidate ??= new Candidate(header)).Add(header, extent);
        }
        if (candidate is not null)
            yield return candidate;
    }

    private static bool CheckHeader(Segment segment, SegmentStoreOptions options)
    {
        if (ReadHeader(segment.File) is not { } header)
            return false;
        if (header != new SegmentHeader(options.ClusterId, options.StorageId, options.DiskUuid, segment.Number))
            throw new SegmentStoreException(
                $"{segment.Path} belongs to another cluster, disk or disk ID: move it out of this directory");
        return true;
    }

    /// <summary>Finds the extents in a range of a segment. False if a block that may hold a header cannot be read.</summary>
    internal static bool Walk(Segment segment, long from, long to, Action<ExtentHeader, ExtentLocation> found)
    {
        // A process with a large heap seldom collects, so it would keep one buffer for each segment.
        using var rented = MemoryPool<byte>.Shared.Rent(WalkBufferBytes);
        var buffer = rented.Memory.Span[..WalkBufferBytes];
        var whole = true;
        var length = Math.Min(to, segment.File.Length);
        long bufferAt = 0, bufferEnd = 0, singlyUntil = 0;
        for (long at = from; at + ExtentHeader.Bytes <= length;)
        {
            if (at + ExtentHeader.Bytes > bufferEnd || at < bufferAt)
            {
                var wanted = at < singlyUntil ? ExtentHeader.Alignment : buffer.Length;
                bufferAt = at;
                try
                {
                    bufferEnd = at + segment.File.Read(at, buffer[..wanted]);
                }
                catch (IOException)
                {
                    bufferEnd = 0;
                    // Read block by block, so that a bad sector does not cost the shards around it.
                    if (wanted > ExtentHeader.Alignment)
                    {
                        singlyUntil = at + wanted;
                        continue;
                    }
                    whole = false;
                    at += ExtentHeader.Alignment;
                    continue;
                }
                if (bufferEnd < at + ExtentHeader.Bytes)
                    return whole;
            }
            if (!ExtentHeader.TryDecode(buffer.Slice((int)(at - bufferAt), ExtentHeader.Bytes), out var header)
                || header.Length > length - at - ExtentHeader.Bytes)
            {
                at += ExtentHeader.Alignment;
                continue;
            }
            found(header, new ExtentLocation(segment.Number, at, header.Length));
            at += ExtentHeader.Footprint(header.Length);
        }
        return whole;
    }

    private static RebuildReport WriteIndex(
        IOrderedKv index, IEnumerable<Candidate> found, Dictionary<uint, Segment> segments, IExtentVerifier? verifier)
    {
        long shards = 0, incomplete = 0, rejected = 0;
        var batch = new KvBatch();
        (ShardKey, Guid)? written = null;
        // The newest comes first, because an earlier failed try of the same attempt may have left headers as well.
        foreach (var candidate in found)
        {
            if (written == candidate.Attempt)
                continue;
            var rows = candidate.Rows();
            var row = rows.Find(r => verifier is null || Verifies(r, segments, verifier));
            if (row is null)
            {
                incomplete += rows.Count == 0 ? 1 : 0;
                rejected += rows.Count == 0 ? 0 : 1;
                continue;
            }
            PutRow(batch, row);
            written = candidate.Attempt;
            shards++;
            if (batch.Count < RebuildBatchRows)
                continue;
            index.Write(batch, sync: false);
            batch.Clear();
        }
        index.Write(batch, sync: true);
        return new RebuildReport(shards, incomplete, rejected, 0);
    }

    private static bool Verifies(IndexRow row, Dictionary<uint, Segment> segments, IExtentVerifier verifier)
    {
        var used = row.Extents.Select(e => segments[e.Segment]).ToArray();
        foreach (var extent in row.Extents)
            segments[extent.Segment].TryAcquire(extent.Offset);
        using var reader = new ShardReader(row, used);
        try
        {
            // If the verifier cannot answer, trust the header, as if there were no verifier.
            return verifier.Verify(row.Shard, reader) != ExtentVerdict.Damaged;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>The extents found of one attempt of one shard.</summary>
    internal sealed class Candidate(ExtentHeader first)
    {
        private readonly Dictionary<uint, List<ExtentLocation>> _parts = [];

        public (ShardKey, Guid) Attempt => (first.Shard.Key, first.Shard.AttemptId);

        public bool IsOfCommit(ExtentHeader header)
            => (header.Shard.Key, header.Shard.AttemptId) == Attempt && header.CommitSequence == first.CommitSequence;

        public void Add(ExtentHeader header, ExtentLocation at)
        {
            if (header.Shard != first.Shard || header.Parts != first.Parts)
                return;
            if (!_parts.TryGetValue(header.Part, out var places))
                _parts.Add(header.Part, places = []);
            places.Add(at);
        }

        /// <summary>Complete rows, the likelier first: of the oldest copy of every part, then of the newest.</summary>
        public List<IndexRow> Rows()
        {
            if (_parts.Count != first.Parts)
                return [];
            var parts = _parts.OrderBy(p => p.Key).Select(p => p.Value).ToList();
            IndexRow[] rows =
            [
                new IndexRow(first.Shard, first.CommitSequence, [.. parts.Select(p => p[0])]),
                new IndexRow(first.Shard, first.CommitSequence, [.. parts.Select(p => p[^1])]),
            ];
            return [.. rows.Where(r => r.Extents.Sum(e => e.Length) == first.Shard.Length)];
        }
    }
}
