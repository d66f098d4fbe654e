using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Predastore.Shards.Disk;

/// <summary>
/// Writes to an open file with <c>O_DIRECT</c>. That takes a second descriptor, which is open only while a write runs, because a
/// disk keeps thousands of files open. A sync of the first descriptor covers these writes. Thread-safe.
/// </summary>
internal sealed partial class DirectWriter(SafeFileHandle file, string path)
{
    private const int Eintr = 4, Einval = 22, Eopnotsupp = 95;
    private const int WriteOnlyCloseOnExec = 0x80001;

    private static readonly int DirectFlag = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 when OperatingSystem.IsLinux() => 0x4000,
        Architecture.Arm64 when OperatingSystem.IsLinux() => 0x10000,
        _ => 0,
    };

    private readonly Lock _lock = new();
    private volatile bool _refused = DirectFlag == 0;
    private int _descriptor;
    private int _users;

    /// <summary>Returns how many bytes it wrote. The caller writes the rest through the page cache.</summary>
    public unsafe int Write(long offset, ReadOnlySpan<byte> pages)
    {
        if (_refused || !TryAcquire())
            return 0;
        try
        {
            fixed (byte* start = pages)
            {
                if (PWrite(_descriptor, start, pages.Length, offset) is >= 0 and var written)
                    return (int)written;
            }

            int error = Marshal.GetLastPInvokeError();
            return NoteRefusal(error) || error == Eintr ? 0 : throw NativeDisk.Error("direct write", path, error);
        }
        finally
        {
            lock (_lock)
            {
                if (--_users == 0)
                    _ = NativeDisk.Close(_descriptor);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "pwrite", SetLastError = true)]
    private static unsafe partial nint PWrite(int descriptor, byte* bytes, nint count, long offset);

    private bool TryAcquire()
    {
        lock (_lock)
        {
            if (_users == 0 && (_descriptor = Reopen()) < 0)
                return false;
            _users++;
            return true;
        }
    }

    // After a disk was swapped, the path names a file of another disk.
    private int Reopen()
    {
        bool held = false;
        file.DangerousAddRef(ref held);
        try
        {
            int descriptor = NativeDisk.Open($"/proc/self/fd/{file.DangerousGetHandle()}", WriteOnlyCloseOnExec | DirectFlag);
            if (descriptor < 0)
                NoteRefusal(Marshal.GetLastPInvokeError());
            return descriptor;
        }
        finally
        {
            file.DangerousRelease();
        }
    }

    private bool NoteRefusal(int error)
    {
        if (error is not (Einval or Eopnotsupp))
            return false;
        _refused = true;
        return true;
    }
}
