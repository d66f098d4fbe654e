namespace Predastore.Shards.Disk;

/// <summary>Tests a data disk with one block. The file's name starts with a dot, so it is ignored if a crash leaves it.</summary>
public static class DiskProbe
{
    private static readonly byte[] Block = [.. Enumerable.Range(1, 4096).Select(number => (byte)number)];

    /// <summary>Throws if the drive fails the test. A full one passes.</summary>
    public static void RequireWorking(IDisk disk, string directory)
    {
        try
        {
            Run(disk, directory, readsBack: true);
        }
        catch (DiskFullException)
        {
            // The file system has responded, and has returned the identity.
        }
    }

    /// <summary>Writes and syncs the block. With <paramref name="readsBack"/>, it also reads it from the drive.</summary>
    /// <exception cref="IOException">A step failed, or the directory holds no disk.</exception>
    public static void Run(IDisk disk, string directory, bool readsBack)
    {
        // This also keeps the probe out of the mount point of a disk that was just unmounted.
        using (IDiskFile identity = disk.Open(Path.Combine(directory, IdentityFile.Name), DiskOpenMode.ReadOnly))
            identity.Read(0, stackalloc byte[1]);
        string path = Path.Combine(directory, readsBack ? ".health-probe" : ".latency-probe");
        try
        {
            using IDiskFile file = disk.Open(path, disk.Exists(path) ? DiskOpenMode.Existing : DiskOpenMode.CreateNew);
            Write(file, path, readsBack);
        }
        finally
        {
            disk.DeleteFile(path);
        }
    }

    /// <summary>A synced write to an open file. A drive can take writes while all its reads fail.</summary>
    public static void Write(IDiskFile file, string path, bool readsBack)
    {
        file.Write(0, Block);
        file.Sync();
        if (!readsBack)
            return;
        file.DropCache();
        byte[] read = new byte[Block.Length];
        if (!read.AsSpan(0, file.Read(0, read)).SequenceEqual(Block))
            throw new IOException($"{path} does not read back as it was written");
    }
}
