using System.Buffers.Binary;
using System.Globalization;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>
/// Opening. Once it has its tail back and has passed the <see cref="IndexAudit"/>, the index is the authority: files without
/// a row are deleted, what follows the last live extent of a file is cut off, and no file of an earlier run takes new extents.
/// Doing it again after a crash in the middle gives the same.
/// </content>
public sealed partial class SegmentStore
{
    private const int StoreRowBytes = 40;
    private static readonly byte[] StoreKey = [IndexRow.StorePrefix];

    /// <summary>Opens the store of a data path, or makes an empty one.</summary>
    /// <exception cref="IndexLostException">The index is missing or damaged: see <see cref="RebuildIndex"/>.</exception>
    /// <exception cref="SegmentStoreException">The files belong to another cluster, disk or storage id.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static SegmentStore Open(IDisk disk, IOrderedKvFactory kv, SegmentStoreOptions options, DiskHealth? health = null)
    {
        Validate(options);
        CreateSegmentsFolder(disk, options);
        var files = ListSegments(disk, options.Directory);
        var index = OpenIndex(kv, options, files.Count > 0);
        try
        {
            var store = new SegmentStore(disk, index, options, health);
            store.Recover(files);
            return store;
        }
        catch (Exception e) when (e is InvalidDataException or KvException { Failure: KvFailure.Damaged })
        {
            index.Dispose();
            throw new IndexLostException($"the index of disk {options.StorageId} is damaged: {e.Message}", e);
        }
        catch
        {
            index.Dispose();
            throw;
        }
    }

    private static void Validate(SegmentStoreOptions options)
    {
        if (options.ExtentBytesMax < 1 || options.FirstStepBytes < 1 || options.PreallocateBytes < 0
            || options.SegmentBytesMax < SegmentHeader.Bytes + ExtentHeader.Footprint(Math.Min(options.FirstStepBytes, options.ExtentBytesMax)))
        {
            throw new ArgumentException("the limits of the store contradict each other", nameof(options));
        }
    }

    internal static SortedDictionary<uint, string> ListSegments(IDisk disk, string directory)
    {
        var folder = Path.Combine(directory, SegmentsFolder);
        var files = new SortedDictionary<uint, string>();
        foreach (var name in disk.List(folder))
        {
            if (Path.GetExtension(name) == SegmentExtension
                && uint.TryParse(Path.GetFileNameWithoutExtension(name), NumberStyles.AllowHexSpecifier,
                    CultureInfo.InvariantCulture, out var number) && number != TotalsMark)
                files[number] = Path.Combine(folder, name);
        }
        return files;
    }

    private static IOrderedKv OpenIndex(IOrderedKvFactory kv, SegmentStoreOptions options, bool segmentsExist)
    {
        IOrderedKv index;
        try
        {
            index = kv.Open(options.IndexPath, new OrderedKvOptions());
        }
        catch (KvException e) when (e.Failure == KvFailure.Damaged)
        {
            throw new IndexLostException($"the index of disk {options.StorageId} is damaged: {e.Message}", e);
        }
        try
        {
            CheckStoreRow(index, options, segmentsExist);
            return index;
        }
        catch (KvException e) when (e.Failure == KvFailure.Damaged)
        {
            index.Dispose();
            throw new IndexLostException($"the index of disk {options.StorageId} is damaged: {e.Message}", e);
        }
        catch
        {
            index.Dispose();
            throw;
        }
    }

    private static void CheckStoreRow(IOrderedKv index, SegmentStoreOptions options, bool segmentsExist)
    {
        var expected = StoreRow(options);
        var found = index.Get(StoreKey);
        if (found is null)
        {
            // Without this row the index is new, or a rebuild was interrupted. If the store trusted it, it would delete every segment.
            if (segmentsExist)
                throw new IndexLostException($"disk {options.StorageId} has segments but its index is missing or incomplete");
            index.Write(new KvBatch().Put(StoreKey, expected), sync: true);
            return;
        }
        if (found.Length < sizeof(uint) || BinaryPrimitives.ReadUInt32BigEndian(found) != IndexRow.Schema)
            throw new SegmentStoreException($"the index of disk {options.StorageId} has a schema that this version of s3d does "
                + "not know: install a newer version");
        if (!found.AsSpan().SequenceEqual(expected))
            throw new SegmentStoreException(
                $"the index in {options.Directory} belongs to another cluster, disk or disk ID: correct the path");
    }

    private static byte[] StoreRow(SegmentStoreOptions options)
    {
        var row = new byte[StoreRowBytes];
        BinaryPrimitives.WriteUInt32BigEndian(row, IndexRow.Schema);
        options.ClusterId.TryWriteBytes(row.AsSpan(4), bigEndian: true, out _);
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(20), options.StorageId);
        options.DiskUuid.TryWriteBytes(row.AsSpan(24), bigEndian: true, out _);
        return row;
    }

    /// <summary>The disk that an index names in its store row, or null.</summary>
    internal static DiskIdentity? OwnerOf(IOrderedKv index) => index.Get(StoreKey) is { Length: StoreRowBytes } row
        ? new DiskIdentity(
            new Guid(row.AsSpan(4, 16), bigEndian: true), IdentityKind.Storage,
            BinaryPrimitives.ReadUInt32BigEndian(row.AsSpan(20)), new Guid(row.AsSpan(24), bigEndian: true), 0, 0)
        : null;

    private void Recover(SortedDictionary<uint, string> files)
    {
        try
        {
            var sequence = SegmentTotals.TryRead(_index)?.CommitSequence;
            (_totals, var doubtful) = RecoverTotals(files);
            var audit = new IndexAudit(_disk, _index, _totals, files);

            // Before feature level 3 an index forgets the commits of deleted shards, so those would look like lost ones.
            var recovered = sequence is not null || _disk.Exists(SegmentPath(TotalsMark)) || _options.MayStoreTotals()
                ? Audit(audit, sequence ?? 0, tailInDoubt: doubtful is not null)
                : 0;
            var live = _totals.Segments;
            var lengths = new Dictionary<uint, long>();
            int removed = 0, fenced = 0;
            foreach (var (number, path) in files)
            {
                _nextSegment = Math.Max(_nextSegment, number + 1);
                if (!live.TryGetValue(number, out var used))
                {
                    if (audit.Unreadable.Contains(number))
                        continue;
                    _disk.DeleteFile(path);
                    removed++;
                    continue;
                }
                var segment = OpenSegment(number, path, used.LiveBytes, used.End, mayCut: !audit.Unreadable.Contains(number));
                if (number == doubtful)
                    segment.SetFence("its end could not be read or synced");
                lengths[number] = segment.File.Length;
                fenced += segment.Fence is null ? 0 : 1;
            }
            // Never give a number that a row names to a new file, even if the old file is lost.
            foreach (var number in live.Keys)
                _nextSegment = Math.Max(_nextSegment, number + 1);
            (_shards, _commitSequence) = (_totals.Shards, _totals.CommitSequence);
            Opened = new OpenReport(_shards, CountBroken(lengths), removed, fenced, TailInDoubt: doubtful is not null, recovered);
            RefreshSpace();
        }
        catch
        {
            foreach (var segment in _segments.Values)
                segment.Retire(unlink: false);
            throw;
        }
    }

    // Returns the number of shards that the index has got back.
    private int Audit(IndexAudit audit, ulong storedSequence, bool tailInDoubt)
    {
        _totals.Reach(storedSequence);
        if (_sequenceFile.Read() is var reached && reached > _totals.CommitSequence && !tailInDoubt)
            throw new InvalidDataException($"it ends at commit {_totals.CommitSequence}, but the disk had reached {reached}");
        var lost = audit.Run(_totals.CommitSequence, _options.CountedShardsMax);
        var batch = new KvBatch();
        foreach (var row in lost)
        {
            PutRow(batch, row);
            _totals.Add(row);
        }
        if (lost.Count > 0)
            _index.Write(_totals.AddTo(batch), sync: true);
        return lost.Count;
    }

    // Reads only the rows of segments that are missing or too short. A shard counts in the segment of its first broken extent.
    private long CountBroken(Dictionary<uint, long> lengths)
    {
        return _totals.Segments.Where(used => lengths.GetValueOrDefault(used.Key) < DataEndMin(used.Value.End))
            .Sum(used => RowsIn(used.Key, 0).LongCount(row => row.Extents.FirstOrDefault(IsBroken).Segment == used.Key));

        bool IsBroken(ExtentLocation e) => lengths.GetValueOrDefault(e.Segment) < e.Offset + ExtentHeader.Bytes + e.Length;
    }

    // The last extent of a file need not be padded to the full block.
    private static long DataEndMin(long end) => end - ExtentHeader.Alignment + 1;

    private Segment OpenSegment(uint number, string path, long liveBytes, long end, bool mayCut)
    {
        var file = _disk.Open(path, DiskOpenMode.Existing);
        var segment = new Segment(_disk, number, path, file) { Sealed = true, LiveBytes = liveBytes };
        _segments[number] = segment;
        if (ReadHeader(file) is not { } header)
        {
            segment.SetFence("its header is damaged");
        }
        else if (header != new SegmentHeader(_options.ClusterId, _options.StorageId, _options.DiskUuid, number))
        {
            throw new SegmentStoreException(
                $"{path} belongs to cluster {header.ClusterId}, disk {header.StorageId} (UUID {header.DiskUuid}), "
                + $"segment {header.Number:x8}: move it back to its own directory");
        }
        // The rest is space that was reserved ahead, and extents that nobody committed. It is never used again.
        if (mayCut && file.Length is var length && length > end)
        {
            file.SetLength(end);

            // Btrfs may keep what was cut off, as it keeps a hole.
            end = _disk.Space(path).FreesWholeExtents ? length : end;
        }
        segment.Tail = segment.AllocatedEnd = Math.Max(end, SegmentHeader.Bytes);

        // Holes of earlier runs must not count as dead space, or compaction would copy the segment and free nothing.
        segment.FreedBytes = Math.Max(0, segment.Tail - Math.Max(_disk.UsedBytes(path), SegmentHeader.Bytes + liveBytes));
        return segment;
    }

    /// <summary>Returns null if the header is damaged, because one unreadable sector must not cost the whole disk.</summary>
    internal static SegmentHeader? ReadHeader(IDiskFile file)
    {
        var block = new byte[SegmentHeader.Bytes];
        try
        {
            var read = file.Read(0, block);
            return SegmentHeader.TryDecode(block.AsSpan(0, read), out var header) ? header : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private IEnumerable<IndexRow> Rows()
    {
        using var view = _index.View();
        using var at = view.Cursor();
        for (at.Seek([IndexRow.ShardPrefix]); at.Valid && at.Key[0] == IndexRow.ShardPrefix; at.Next())
            yield return IndexRow.Decode(at.Key, at.Value);
    }
}
