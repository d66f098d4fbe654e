using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Predastore.Shards.Disk;

/// <content>All readers of a file share its handle, so the kernel cannot guess what each of them reads next.</content>
internal sealed partial class FileDiskFile
{
    private const int WillNeed = 3;
    private const int DontNeed = 4;

    public int ReadCached(long offset, Span<byte> buffer) => NativeDisk.ReadCached(_handle, offset, buffer);

    public void ReadAhead(long offset, long length) => Advise(offset, length, WillNeed);

    public void DropCache() => Advise(0, 0, DontNeed);

    private void Advise(long offset, long length, int advice)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            _ = Advise(_handle, offset, length, advice);
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
