using Predastore.Shards.Disk;

namespace Predastore.Testing.Disk;

/// <summary>
/// Counts space as btrfs does for preallocated files: a hole frees nothing until its file is deleted and closed, and the free
/// space changes only when the file system is synced. Writes never fail for lack of space. Not thread-safe.
/// </summary>
public sealed class CopyOnWriteDisk(IDisk inner, long totalBytes) : DiskWrapper(inner)
{
    private readonly Dictionary<string, Blocks> _files = [];
    private long _syncedBytes;

    /// <summary>True if it says that it is btrfs.</summary>
    public bool IsNamed { get; set; }

    /// <summary>False to free holes, as ext4 does.</summary>
    public bool KeepsHoles { get; set; } = true;

    /// <summary>False to report every change at once.</summary>
    public bool IsLate { get; set; } = true;

    /// <summary>What other programs have stored.</summary>
    public long OtherBytes { get; set; }

    public int Syncs { get; private set; }

    /// <summary>The calls that have reserved blocks.</summary>
    public int Preallocations { get; private set; }

    /// <summary>What its files really take.</summary>
    public long HeldBytes => _files.Where(file => file.Value.Handles > 0 || Exists(file.Key)).Sum(file => file.Value.Bytes);

    public override IDiskFile Open(string path, DiskOpenMode mode)
    {
        IDiskFile file = base.Open(path, mode);
        _files.TryAdd(path, new());
        _files[path].Handles++;
        return new Handle(this, _files[path], path, file);
    }

    public override DiskSpace Space(string path)
    {
        long used = OtherBytes + (IsLate ? _syncedBytes : HeldBytes);
        return new(totalBytes, Math.Max(0, totalBytes - used)) { FreesWholeExtents = IsNamed };
    }

    public override void SyncFileSystem(string path) => (_syncedBytes, Syncs) = (HeldBytes, Syncs + 1);

    private sealed class Blocks
    {
        public long Bytes { get; set; }

        public int Handles { get; set; }
    }

    private sealed class Handle(CopyOnWriteDisk disk, Blocks blocks, string path, IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
            => file.ReadAsync(offset, buffer, cancel);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            file.Write(offset, bytes);
            Count(offset + bytes.Length);
        }

        public void Allocate(long offset, long length)
        {
            disk.Preallocations++;
            file.Allocate(offset, length);
            Count(offset + length);
        }

        public bool PunchHole(long offset, long length)
        {
            bool isPunched = file.PunchHole(offset, length);
            Count(0);
            return isPunched;
        }

        public void SetLength(long length) => file.SetLength(length);

        public void Sync() => file.Sync();

        public void Dispose()
        {
            blocks.Handles--;
            file.Dispose();
        }

        private void Count(long end) => blocks.Bytes = disk.KeepsHoles ? Math.Max(blocks.Bytes, end) : disk.UsedBytes(path);
    }
}
