namespace Predastore.Shards.Disk;

/// <summary>How <see cref="IDisk.Open"/> treats an existing or missing file.</summary>
public enum DiskOpenMode
{
    /// <summary>The file must not exist.</summary>
    CreateNew,

    /// <summary>The file must exist; read and write.</summary>
    Existing,

    /// <summary>The file must exist; read only.</summary>
    ReadOnly,
}

/// <summary>
/// The file seam. Everything that must survive a crash goes through it, so that a crash-modelled disk can stand in.
/// A create, rename or delete is durable only after <see cref="SyncDirectory"/> of the parent; bytes only after
/// <see cref="IDiskFile.Sync"/>. All members throw <see cref="IOException"/> on failure.
/// </summary>
public interface IDisk
{
    /// <summary>Opens a file for positioned I/O. The caller disposes it.</summary>
    IDiskFile Open(string path, DiskOpenMode mode);

    /// <summary>True if a file or a directory stands at <paramref name="path"/>.</summary>
    bool Exists(string path);

    /// <summary>
    /// Creates a directory; no error if it is there. It creates no parent, which may be missing because its disk is not mounted.
    /// </summary>
    /// <exception cref="DirectoryNotFoundException">The parent does not exist.</exception>
    void CreateDirectory(string path);

    /// <summary>Deletes a file; no error if it is missing.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a directory with all it holds; no error if it is missing.</summary>
    void DeleteDirectory(string path);

    /// <summary>Renames a file or directory, replacing a file at the target atomically.</summary>
    void Rename(string from, string to);

    /// <summary>Names of the files and directories in a directory, in ordinal order, without <see cref="StrayFiles"/>.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Makes creates, renames and deletes in this directory durable (fsync of the directory).</summary>
    void SyncDirectory(string path);

    /// <summary>Space of the file system below <paramref name="path"/>.</summary>
    DiskSpace Space(string path);

    /// <summary>Makes <see cref="Space"/> show all earlier writes and deletions. It may take long, and never fails.</summary>
    void SyncFileSystem(string path)
    {
    }

    /// <summary>The space that a file, or all files below a directory, take up without holes. 0 if the path is missing.</summary>
    long UsedBytes(string path);

    /// <summary>As <see cref="UsedBytes"/>, but only for reports: each listing is a <see cref="PolledRead{T}"/>.</summary>
    long PolledBytes(string path) => UsedBytes(path);

    /// <summary>The <see cref="FileStamp"/> of a path; null if only a read can tell whether it has changed.</summary>
    ulong? StampOf(string path) => null;
}

/// <summary>
/// Positioned I/O on one open file. Reads and writes at disjoint offsets may run at once from any thread;
/// <see cref="Sync"/> covers every write that returned before it was called. A failed sync is never retried.
/// </summary>
public interface IDiskFile : IDisposable
{
    /// <summary>Current length in bytes.</summary>
    long Length { get; }

    /// <summary>Reads up to <c>buffer.Length</c> bytes; returns fewer only at the end of the file.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>As <see cref="Read"/>, without holding the calling thread where the platform can.</summary>
    ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default);

    /// <summary>Reads only what the page cache holds. It never waits for the drive, and never fails.</summary>
    int ReadCached(long offset, Span<byte> buffer) => 0;

    /// <summary>Makes the next read of synced bytes go to the drive, where the platform can.</summary>
    void DropCache()
    {
    }

    /// <summary>Writes all bytes at the offset, extending the file if needed.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>As <see cref="Write"/>, past the page cache. Offset, length and pinned address are multiples of a page.</summary>
    /// <returns>False if the file system refuses that, and the bytes went into the page cache.</returns>
    bool WriteDirect(long offset, ReadOnlySpan<byte> pages)
    {
        Write(offset, pages);
        return false;
    }

    /// <summary>Reserves blocks for the range (fallocate); throws when the disk is full. May extend the length.</summary>
    void Allocate(long offset, long length);

    /// <summary>Says that a range will be read soon, so that the disk fetches it in one piece. It never fails.</summary>
    void ReadAhead(long offset, long length)
    {
    }

    /// <summary>Starts to write a range to the disk. It makes nothing durable, and leaves errors to the next sync.</summary>
    void StartWriteBack(long offset, long length)
    {
    }

    /// <summary>Gives the blocks of the range back; it reads as zeros afterwards.</summary>
    /// <returns>False if the file system cannot do that, and still holds the blocks.</returns>
    bool PunchHole(long offset, long length);

    /// <summary>Truncates or extends with zeros.</summary>
    void SetLength(long length);

    /// <summary>fdatasync: data and length are durable when it returns.</summary>
    void Sync();
}
