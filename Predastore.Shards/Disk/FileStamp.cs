using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>
/// A hash of the device, inode, mode, size, mtime and ctime of files or directories, or of their absence. It is null if a further
/// change might not alter it, and on systems other than Linux.
/// </summary>
public static class FileStamp
{
    // linux/stat.h. The mask asks for the basic fields and the mount ID.
    private const uint Fields = 0x7ff | 0x1000;
    private const int ChangedAt = 96, NoEntry = 2;

    // Two changes within one tick of the file system get the same time. The longest tick is that of FAT, 2 seconds.
    private const int SettleSeconds = 3;

    public static ulong? Of(params IEnumerable<string> paths)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        ulong hash = 1;
        Span<byte> stat = stackalloc byte[FileBlocks.StatxBytes];
        foreach (string path in paths)
        {
            stat.Clear();
            if (FileBlocks.Statx(FileBlocks.WorkingDirectory, path, 0, Fields, stat) != 0
                ? Marshal.GetLastPInvokeError() != NoEntry
                : Math.Abs(now - BitConverter.ToInt64(stat[ChangedAt..])) < SettleSeconds)
                return null;

            // From the link count to the size, and from the ctime to the mount ID. The atime lies between them.
            hash = Mix(Mix(hash, stat[16..48]), stat[ChangedAt..152]);
        }

        return hash;
    }

    // FNV-1a.
    private static ulong Mix(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (byte one in bytes)
            hash = unchecked((hash ^ one) * 0x100000001b3);
        return hash;
    }
}
