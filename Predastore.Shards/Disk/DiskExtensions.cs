namespace Predastore.Shards.Disk;

/// <summary>Sequences on an <see cref="IDisk"/> whose order is what makes them durable.</summary>
public static class DiskExtensions
{
    /// <summary>
    /// Creates a directory with its parents, and syncs every new level in the level above it. The lowest existing level also counts as new, because
    /// the process that created it may have been killed before the sync.
    /// </summary>
    /// <param name="disk">The files.</param>
    /// <param name="path">The directory.</param>
    /// <param name="existing">
    /// A directory that is never created, like those above it. Pass one whenever the disk is in use: if it has been unmounted, they would
    /// be created on the system disk.
    /// </param>
    /// <exception cref="IOException">A level could not be made or synced, or <paramref name="existing"/> is missing.</exception>
    public static void CreateDurableDirectory(this IDisk disk, string path, string? existing = null)
    {
        var missing = new Stack<string>();
        var level = Path.GetFullPath(path);
        while (!disk.Exists(level))
        {
            missing.Push(level);
            if (Path.GetDirectoryName(level) is not { } parent)
                break;
            level = parent;
        }
        if (existing is not null && missing.TryPeek(out var highest) && IsAtOrAbove(highest, existing))
            throw new DirectoryNotFoundException($"{existing} has disappeared");
        if (Path.GetDirectoryName(level) is { } above)
            SyncIfOurs(disk, above);
        foreach (var directory in missing)
        {
            disk.CreateDirectory(directory);
            if (Path.GetDirectoryName(directory) is { } parent)
                disk.SyncDirectory(parent);
        }
    }

    private static bool IsAtOrAbove(string directory, string path) => $"{Path.GetFullPath(path)}{Path.DirectorySeparatorChar}"
        .StartsWith($"{Path.TrimEndingDirectorySeparator(directory)}{Path.DirectorySeparatorChar}", StringComparison.Ordinal);

    private static void SyncIfOurs(IDisk disk, string directory)
    {
        try
        {
            disk.SyncDirectory(directory);
        }
        catch (IOException e) when (NativeDisk.IsForeign(e))
        {
            // If this process may not write or sync here, an earlier one did not create it either: it is a mount point or a folder of the operator.
        }
    }

    /// <summary>
    /// Replaces a small file so that after a crash it holds either the old bytes or the new ones: write beside it, sync,
    /// rename, sync the directory.
    /// </summary>
    public static void ReplaceFile(this IDisk disk, string path, ReadOnlySpan<byte> bytes)
    {
        var temporary = path + ".new";
        disk.DeleteFile(temporary);
        using (var file = disk.Open(temporary, DiskOpenMode.CreateNew))
        {
            file.Write(0, bytes);
            file.Sync();
        }
        disk.Rename(temporary, path);
        disk.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>
    /// As <see cref="IDisk.Exists"/>, which is also false on a failed file system. Use this where a missing file means damage.
    /// </summary>
    /// <exception cref="IOException">The disk cannot tell.</exception>
    public static bool ExistsOrThrow(this IDisk disk, string path)
    {
        if (disk.Exists(path))
            return true;
        try
        {
            if (Path.GetDirectoryName(path) is not { Length: > 0 } parent || !disk.ExistsOrThrow(parent)
                || !disk.List(parent).Contains(Path.GetFileName(path)))
                return false;
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }

        return disk.Exists(path) ? true : throw new IOException($"{path} exists, but cannot be accessed");
    }

    /// <summary>Copies a file to a new one, and syncs that. The caller syncs its directory.</summary>
    public static void CopyFile(this IDisk disk, string from, string to)
    {
        using IDiskFile source = disk.Open(from, DiskOpenMode.ReadOnly), target = disk.Open(to, DiskOpenMode.CreateNew);
        byte[] buffer = new byte[Math.Clamp(source.Length, 1, 1 << 20)];
        long at = 0;
        for (int read; (read = source.Read(at, buffer)) > 0; at += read)
            target.Write(at, buffer.AsSpan(0, read));
        target.Sync();
    }

    /// <summary>Reads a whole small file.</summary>
    /// <exception cref="InvalidDataException">It is longer than <paramref name="bytesMax"/>.</exception>
    public static byte[] ReadFile(this IDisk disk, string path, int bytesMax)
    {
        using var file = disk.Open(path, DiskOpenMode.ReadOnly);
        if (file.Length > bytesMax)
            throw new InvalidDataException($"{path} has {file.Length} bytes; it should have at most {bytesMax}");
        var bytes = new byte[file.Length];
        var read = file.Read(0, bytes);
        return read == bytes.Length ? bytes : bytes[..read];
    }
}
