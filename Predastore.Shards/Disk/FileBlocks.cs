using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>Measures files as <c>du</c> does: by their blocks, and with each hard-linked file counted once.</summary>
internal static partial class FileBlocks
{
    // linux/stat.h and fcntl.h. struct statx is the same on all architectures.
    private const int StatxBytes = 256, InodeAt = 32, BlocksAt = 48, BlockBytes = 512;
    private const uint InodeAndBlocks = 0x100 | 0x400;
    private const int WorkingDirectory = -100;

    private static readonly EnumerationOptions AllFiles = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    public static long BytesOf(string path)
    {
        HashSet<ulong> inodes = [];
        return Directory.Exists(path)
            ? Directory.EnumerateFiles(path, "*", AllFiles).Sum(file => OfFile(file, inodes))
            : OfFile(path, inodes);
    }

    private static long OfFile(string path, HashSet<ulong> inodes)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        if (!OperatingSystem.IsLinux() || Statx(WorkingDirectory, path, 0, InodeAndBlocks, stat) != 0)
            return new FileInfo(path) is { Exists: true } file ? file.Length : 0;
        return inodes.Add(BitConverter.ToUInt64(stat[InodeAt..])) ? BitConverter.ToInt64(stat[BlocksAt..]) * BlockBytes : 0;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> result);
}
