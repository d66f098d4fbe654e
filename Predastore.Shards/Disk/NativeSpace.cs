using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>Measures a file system with statfs, because .NET does not report inodes.</summary>
internal static unsafe partial class NativeSpace
{
    // Positions in struct statfs, whose fields have 64 bits on x86-64 and arm64. It has 15 such words.
    private const int Type = 0, Blocks = 2, UnusedBlocks = 3, FreeBlocks = 4, Inodes = 5, FreeInodes = 6, Id = 7, BlockBytes = 9;
    private const int Words = 32;

    // linux/magic.h
    private const long Btrfs = 0x9123683e;

    /// <summary>Null on other platforms and after an error.</summary>
    public static DiskSpace? Of(string path)
    {
        long* words = stackalloc long[Words];
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || StatFs(path, words) != 0)
            return null;
        var space = DiskSpace.Reported(
            (ulong)words[BlockBytes], (ulong)words[Blocks], (ulong)words[UnusedBlocks], (ulong)words[FreeBlocks]);
        return space with
        {
            // File systems without a limit report no inodes at all, or -1 free ones.
            FreeInodes = words[Inodes] > 0 && words[FreeInodes] >= 0 ? words[FreeInodes] : null,
            FileSystemId = words[Id],
            FreesWholeExtents = words[Type] == Btrfs,
        };
    }

    [LibraryImport("libc", EntryPoint = "statfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatFs(string path, long* words);
}
