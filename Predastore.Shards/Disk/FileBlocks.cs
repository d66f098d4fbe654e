using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>Measures files as <c>du</c> does: by their blocks, and with each hard-linked file counted once.</summary>
/// <remarks>A directory is listed again only after it has changed, so that a status does not wake the drive.</remarks>
internal sealed partial class FileBlocks
{
    // linux/stat.h and fcntl.h. struct statx is the same on all architectures.
    internal const int StatxBytes = 256, WorkingDirectory = -100;
    private const int InodeAt = 32, BlocksAt = 48, BlockBytes = 512;
    private const uint InodeAndBlocks = 0x100 | 0x400;

    private static readonly EnumerationOptions NoLinks = new() { AttributesToSkip = FileAttributes.ReparsePoint };

    private readonly ConcurrentDictionary<string, Tree> _trees = [];

    public long BytesOf(string path)
    {
        HashSet<ulong> inodes = [];
        return Directory.Exists(path)
            ? _trees.GetOrAdd(path, root => new Tree(root)).Files().Sum(file => OfFile(file, inodes))
            : OfFile(path, inodes);
    }

    private static long OfFile(string path, HashSet<ulong> inodes)
    {
        Span<byte> stat = stackalloc byte[StatxBytes];
        if (!OperatingSystem.IsLinux() || Statx(WorkingDirectory, path, 0, InodeAndBlocks, stat) != 0)
            return new FileInfo(path) is { Exists: true } file ? file.Length : 0;
        return inodes.Add(BitConverter.ToUInt64(stat[InodeAt..])) ? BitConverter.ToInt64(stat[BlocksAt..]) * BlockBytes : 0;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    internal static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> result);

    private sealed class Tree(string path)
    {
        private readonly PolledRead<(string[], Tree[])> _entries = new();

        public IEnumerable<string> Files()
        {
            try
            {
                (string[] files, Tree[] children) = _entries.Get(FileStamp.Of(path), List);
                return files.Concat(children.SelectMany(child => child.Files()));
            }
            catch (DirectoryNotFoundException)
            {
                return [];
            }
        }

        private (string[], Tree[]) List() => (
            Directory.GetFiles(path, "*", NoLinks),
            [.. Directory.EnumerateDirectories(path, "*", NoLinks).Select(child => new Tree(child))]);
    }
}
