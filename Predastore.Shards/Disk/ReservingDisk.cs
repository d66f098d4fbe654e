using System.Collections.Concurrent;

namespace Predastore.Shards.Disk;

/// <summary>
/// The disks of a node, with a <see cref="SpaceReserve"/> in each of its directories. A write that finds its disk full is
/// repeated with space from the reserve. Shards never get any. Thread-safe.
/// </summary>
/// <param name="inner">The real disk.</param>
/// <param name="directories">The directories of the replica and of the data disks.</param>
/// <param name="mayReserve">False while no reserve may be created.</param>
/// <param name="reserve">The setting of the <see cref="SpaceBudget"/>; null for the default.</param>
public sealed class ReservingDisk(
    IDisk inner, IEnumerable<string> directories, Func<bool> mayReserve, DiskReserve? reserve = null) : IDisk
{
    // Identities, cursors and the like, without which no node starts.
    private const long VitalFileBytesMax = 16 << 10;

    private readonly ConcurrentDictionary<string, SpaceReserve> _reserves = new(directories.Select(Prefix).Distinct()
        .ToDictionary(directory => directory, directory => new SpaceReserve(inner, directory, mayReserve)));

    /// <summary>Completes the results of <see cref="Space"/>.</summary>
    public SpaceLedger Ledger { get; } = new(inner, reserve);

    /// <summary>The reserve for a database. One outside the known directories gets a reserve beside it.</summary>
    public SpaceReserve ReserveOf(string database) => Find(database) ?? _reserves.GetOrAdd(
        Prefix(Path.GetDirectoryName(Path.GetFullPath(database))!), directory => new SpaceReserve(inner, directory, mayReserve));

    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        if (mode == DiskOpenMode.ReadOnly || path.EndsWith(".segment", StringComparison.Ordinal))
            return inner.Open(path, mode);
        IDiskFile? file = null;
        WithSpace(path, () => file = inner.Open(path, mode));
        return new ReservingFile(this, path, file!);
    }

    public void CreateDirectory(string path) => WithSpace(path, () => inner.CreateDirectory(path));

    public void Rename(string from, string to) => WithSpace(to, () => inner.Rename(from, to));

    public bool Exists(string path) => inner.Exists(path);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public DiskSpace Space(string path) => Ledger.Measure(path);

    public void SyncFileSystem(string path) => inner.SyncFileSystem(path);

    public long UsedBytes(string path) => inner.UsedBytes(path);

    public long PolledBytes(string path) => inner.PolledBytes(path);

    public ulong? StampOf(string path) => inner.StampOf(path);

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    private static string Prefix(string directory)
        => Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory)) + Path.DirectorySeparatorChar;

    private SpaceReserve? Find(string path) => _reserves.Where(one => Prefix(path).StartsWith(one.Key, StringComparison.Ordinal))
        .OrderBy(one => one.Key.Length).LastOrDefault().Value;

    private void WithSpace(string path, Action change)
    {
        try
        {
            change();
        }
        catch (DiskFullException)
        {
            using IDisposable? loan = Find(path)?.Lend(0);
            if (loan is null)
                throw;
            change();
        }
    }

    private sealed class ReservingFile(ReservingDisk disk, string path, IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            try
            {
                file.Write(offset, bytes);
            }
            catch (DiskFullException)
            {
                using IDisposable? loan = disk.Find(path)?.Lend(bytes.Length, offset + bytes.Length <= VitalFileBytesMax);
                if (loan is null)
                    throw;
                file.Write(offset, bytes);
            }
        }

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
            => file.ReadAsync(offset, buffer, cancel);

        public void ReadAhead(long offset, long length) => file.ReadAhead(offset, length);

        public void StartWriteBack(long offset, long length) => file.StartWriteBack(offset, length);

        public void Allocate(long offset, long length) => file.Allocate(offset, length);

        public bool PunchHole(long offset, long length) => file.PunchHole(offset, length);

        public void SetLength(long length) => file.SetLength(length);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
