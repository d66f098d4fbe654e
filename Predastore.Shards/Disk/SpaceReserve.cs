namespace Predastore.Shards.Disk;

/// <summary>
/// Disk space that a directory keeps in the file <c>.reserve</c>. Even a store that only serves reads and deletes must write to
/// its databases. On a full disk the reserve lends space for one write and takes back what is left, so a program that goes on
/// filling the disk gets next to none of it. Only the length of the file matters. Thread-safe.
/// </summary>
/// <param name="disk">The real disk.</param>
/// <param name="directory">Holds the file.</param>
/// <param name="mayGrow">False while the file must not be created.</param>
public sealed class SpaceReserve(IDisk disk, string directory, Func<bool> mayGrow)
{
    /// <summary>The leading dot keeps it out of <see cref="IDisk.List"/>, so it is never copied or taken for data.</summary>
    public const string FileName = ".reserve";

    private const long StepBytes = 4L << 20, BytesMax = 256L << 20, PlentyBytes = 1L << 30, SlackBytes = 256 << 10;
    private const int BlockBytes = 4096, DiskShare = 16, PlentyLastsMs = 100;

    // Reserves may share a file system. What one has lent looks free to the others, and is about to be taken back.
    private static long _lentByAllBytes;

    private readonly string _path = Path.Combine(directory, FileName);
    private readonly Lock _lock = new();
    private long _wantedBytes = StepBytes, _plentyUntilMs, _lentBytes;
    private long _allocatedBytes;
    private int _loans;

    // Btrfs frees only whole extents, so there the file consists of small ones.
    private long _pieceBytes = long.MaxValue;

    /// <summary>The size of the reserve of a directory; 0 without one.</summary>
    public static long BytesIn(IDisk disk, string directory)
    {
        try
        {
            using IDiskFile file = disk.Open(Path.Combine(directory, FileName), DiskOpenMode.ReadOnly);
            return file.Length;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Lets the reserve grow with a database that may have to write a table of this size.</summary>
    public void Cover(long tableBytes)
    {
        // The journal, the state and the index may share a reserve.
        long wanted = Math.Min(BytesMax, ((3 * tableBytes / StepBytes) + 1) * StepBytes);
        if (wanted > Volatile.Read(ref _wantedBytes))
            Volatile.Write(ref _wantedBytes, wanted);
    }

    /// <summary>Lends space for a write of a database if the disk lacks it, and otherwise refills the reserve.</summary>
    /// <returns>The loan, to be disposed after the write; null if none is needed or possible.</returns>
    public IDisposable? Prepare(string database, long bytes)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _plentyUntilMs))
            return null;
        try
        {
            lock (_lock)
            {
                long lent = Volatile.Read(ref _lentByAllBytes);
                DiskSpace space = disk.Space(directory);
                _pieceBytes = space.FreesWholeExtents ? SlackBytes / 2 : long.MaxValue;
                long free = space.FreeBytes - Math.Max(lent, Volatile.Read(ref _lentByAllBytes));
                if (free < bytes + SlackBytes)
                    return Lend(bytes);
                if (free > PlentyBytes)
                    Volatile.Write(ref _plentyUntilMs, Environment.TickCount64 + PlentyLastsMs);
                Refill(database, space.TotalBytes, free - bytes);
            }
        }
        catch (IOException)
        {
            // The write itself reports a disk that fails.
        }

        return null;
    }

    /// <summary>Frees space for one write.</summary>
    /// <param name="bytes">The size of the write.</param>
    /// <param name="isVital">False if the write may only use the upper half of the reserve.</param>
    /// <returns>The loan, to be disposed after the write; null if there is nothing to lend.</returns>
    public IDisposable? Lend(long bytes, bool isVital = true)
    {
        lock (_lock)
        {
            try
            {
                if (!disk.Exists(_path))
                    return null;
                using IDiskFile file = disk.Open(_path, DiskOpenMode.Existing);
                long length = file.Length, kept = Math.Max(0, length - bytes - SlackBytes) / BlockBytes * BlockBytes;
                if (!isVital && kept < Target(disk.Space(directory).TotalBytes) / 2)
                    return null;
                file.SetLength(kept);
                Interlocked.Add(ref _lentByAllBytes, length - kept);
                (_lentBytes, _allocatedBytes) = (_lentBytes + length - kept, kept);
                _loans++;
                return new Loan(this);
            }
            catch (IOException)
            {
                return null;
            }
        }
    }

    private long Target(long diskBytes) => Math.Min(_wantedBytes, diskBytes / DiskShare) / BlockBytes * BlockBytes;

    private void Refill(string database, long diskBytes, long freeBytes)
    {
        // Leave a tenth free, so that the reserve is never the reason why a disk takes no uploads.
        long length = Math.Min(Target(diskBytes), _allocatedBytes + freeBytes - Math.Min(diskBytes / 10, PlentyBytes));

        // Without the database, the directory may be a bare mount point.
        if (_loans > 0 || length <= _allocatedBytes || !mayGrow() || !disk.Exists(RocksKvFactory.MarkOf(database)))
            return;
        using IDiskFile file = disk.Open(_path, disk.Exists(_path) ? DiskOpenMode.Existing : DiskOpenMode.CreateNew);

        // An earlier version has made it one extent.
        if (_allocatedBytes == 0 && _pieceBytes < file.Length && file.Length <= length)
            file.SetLength(0);

        // From the start, because a copy of the directory may have made the file sparse.
        for (long at = 0, end = Math.Max(length, file.Length); at < end; at += Math.Min(_pieceBytes, end - at))
            file.Allocate(at, Math.Min(_pieceBytes, end - at));
        _allocatedBytes = file.Length;
    }

    private void Return()
    {
        lock (_lock)
        {
            if (--_loans > 0)
                return;
            try
            {
                using IDiskFile file = disk.Open(_path, DiskOpenMode.Existing);
                TakeBack(file, file.Length + _lentBytes);
                _allocatedBytes = file.Length;
            }
            catch (IOException)
            {
                // The reserve is refilled once the disk has space.
            }

            Interlocked.Add(ref _lentByAllBytes, -_lentBytes);
            _lentBytes = 0;
        }
    }

    // Tries instead of asking for the free space, because root may use blocks that do not count as free.
    private void TakeBack(IDiskFile file, long length)
    {
        for (long step = Math.Min(_pieceBytes, length - file.Length); step >= BlockBytes && file.Length < length;)
        {
            try
            {
                file.Allocate(file.Length, Math.Min(step, length - file.Length));
            }
            catch (DiskFullException)
            {
                step = step / 2 / BlockBytes * BlockBytes;
            }
        }
    }

    private sealed class Loan(SpaceReserve reserve) : IDisposable
    {
        public void Dispose() => reserve.Return();
    }
}
