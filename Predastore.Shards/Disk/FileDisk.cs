namespace Predastore.Shards.Disk;

/// <summary>
/// The real file system. Directories are made with mode 0700 where there are modes. A full disk is a
/// <see cref="DiskFullException"/>, every other failure another <see cref="IOException"/>.
/// </summary>
public sealed class FileDisk : IDisk
{
    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly FileBlocks _blocks = new();

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        try
        {
            return new FileDiskFile(path, File.OpenHandle(
                path,
                mode == DiskOpenMode.CreateNew ? FileMode.CreateNew : FileMode.Open,
                mode == DiskOpenMode.ReadOnly ? FileAccess.Read : FileAccess.ReadWrite,
                FileShare.ReadWrite | FileShare.Delete));
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
        catch (IOException e) when (NativeDisk.IsFull(e))
        {
            throw new DiskFullException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public bool Exists(string path) => Path.Exists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path) => Typed(() => NativeDisk.CreateDirectory(path, DirectoryMode));

    /// <inheritdoc/>
    public void DeleteFile(string path) => Delete(() => File.Delete(path));

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => Delete(() => Directory.Delete(path, recursive: true));

    /// <inheritdoc/>
    public void Rename(string from, string to) => Typed(() =>
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite: true);
    });

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory)
    {
        var names = new List<string>();
        Typed(() => names.AddRange(StrayFiles.OtherNamesIn(directory)));
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public void SyncDirectory(string path) => NativeDisk.SyncDirectory(path);

    /// <inheritdoc/>
    public DiskSpace Space(string path)
    {
        if (NativeSpace.Of(path) is { } space)
            return space;
        var drive = new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(Path.GetFullPath(path))! : path);
        return DiskSpace.Reported(1, (ulong)drive.TotalSize, (ulong)drive.TotalFreeSpace, (ulong)drive.AvailableFreeSpace);
    }

    /// <inheritdoc/>
    public void SyncFileSystem(string path) => NativeDisk.SyncFileSystem(path);

    /// <inheritdoc/>
    public long UsedBytes(string path) => new FileBlocks().BytesOf(path);

    /// <inheritdoc/>
    public long PolledBytes(string path) => _blocks.BytesOf(path);

    /// <inheritdoc/>
    public ulong? StampOf(string path) => FileStamp.Of(path);

    private static void Delete(Action delete) => Typed(() =>
    {
        try
        {
            delete();
        }
        catch (DirectoryNotFoundException)
        {
            // What is missing is deleted.
        }
    });

    // Callers handle only IOException, so report a missing permission as one.
    private static void Typed(Action action)
    {
        try
        {
            action();
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
        catch (IOException e) when (NativeDisk.IsFull(e))
        {
            throw new DiskFullException(e.Message, e);
        }
    }
}
