using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>
/// Tells whether two paths lead to one directory, through bind mounts or links, even before it exists: the nearest directory that
/// does exist, and the rest of the path.
/// </summary>
/// <param name="Device">The device of that directory.</param>
/// <param name="Inode">Its inode.</param>
/// <param name="Changed">Its ctime. A file server may show several file systems as one device, so that inodes repeat.</param>
/// <param name="Rest">Empty if the directory itself exists.</param>
public sealed record DirectoryIdentity(ulong Device, ulong Inode, Int128 Changed, string Rest)
{
    // linux/stat.h. The mask asks for the inode and the ctime.
    private const uint Fields = 0x100 | 0x80;
    private const int InodeAt = 32, ChangedAt = 96, DeviceAt = 136, NoEntry = 2;

    /// <summary>Null if the drive fails, and on systems other than Linux. It only reads, and may hang with the drive.</summary>
    public static DirectoryIdentity? Of(string path)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        Span<byte> stat = stackalloc byte[FileBlocks.StatxBytes];
        for (string? at = path; at is not null && OperatingSystem.IsLinux(); at = Path.GetDirectoryName(at))
        {
            if (FileBlocks.Statx(FileBlocks.WorkingDirectory, at, 0, Fields, stat) == 0)
            {
                return new(
                    BitConverter.ToUInt64(stat[DeviceAt..]), BitConverter.ToUInt64(stat[InodeAt..]),
                    BitConverter.ToInt128(stat[ChangedAt..]), path[at.Length..].TrimStart('/'));
            }

            if (Marshal.GetLastPInvokeError() != NoEntry)
                break;
        }

        return null;
    }

    /// <summary>What to tell the operator about two paths with one identity.</summary>
    public static string Refusal(string first, string second)
        => $"{first} and {second} are the same directory; check the mounts and links, and give each path its own drive";
}
