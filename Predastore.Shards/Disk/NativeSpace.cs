using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>Measures a file system with statvfs, because .NET does not report inodes.</summary>
internal static unsafe partial class NativeSpace
{
    // Positions in struct statvfs, whose fields have 64 bits in glibc and musl. It has 14 such words.
    private const int BlockBytes = 1, Blocks = 2, FreeBlocks = 4, Inodes = 5, FreeInodes = 7, Id = 8, Words = 32;

    /// <summary>Null on other platforms and after an error.</summary>
    public static DiskSpace? Of(string path)
    {
        long* words = stackalloc long[Words];
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || StatVfs(path, words) != 0)
            return null;
        return new DiskSpace(words[Blocks] * words[BlockBytes], words[FreeBlocks] * words[BlockBytes])
        {
            // File systems without a limit report no inodes at all, or -1 free ones.
            FreeInodes = words[Inodes] > 0 && words[FreeInodes] >= 0 ? words[FreeInodes] : null,
            FileSystemId = words[Id],
        };
    }

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatVfs(string path, long* words);
}
