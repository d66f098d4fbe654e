using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Predastore.Shards.Disk;

/// <summary>The calls that .NET has no name for: fdatasync, fsync of a directory, fallocate, hole punching, reads that do not wait.</summary>
internal static partial class NativeDisk
{
    // errno values, equal on Linux x64 and arm64 (asm-generic/errno-base.h, errno.h).
    private const int Eperm = 1;
    private const int Enoent = 2;
    private const int Eintr = 4;
    private const int Eagain = 11;
    private const int Enomem = 12;
    private const int Eacces = 13;
    private const int Eexist = 17;
    private const int Einval = 22;
    private const int Enfile = 23;
    private const int Emfile = 24;
    private const int Enospc = 28;
    private const int Erofs = 30;
    private const int Enosys = 38;
    private const int Eopnotsupp = 95;
    private const int Edquot = 122;
    private const int HresultDiskFull = unchecked((int)0x80070070);

    // linux/falloc.h
    private const int FallocKeepSize = 1;
    private const int FallocPunchHole = 2;

    // linux/fs.h
    private const int RwfNoWait = 8;
    private const uint SyncFileRangeWrite = 2;

    // fcntl.h
    private const int OpenReadOnly = 0;
    private const int OpenCloseOnExecLinux = 0x80000;
    private const int OpenCloseOnExecMac = 0x1000000;

    public static bool IsFull(IOException e) => e.HResult is Enospc or Edquot or HresultDiskFull;

    public static bool IsReadOnly(Exception e) => e.HResult == Erofs;

    /// <summary>True if the process lacks descriptors, memory or a lock, or has named the wrong file.</summary>
    public static bool IsAboutProcess(IOException e) => e.HResult is Emfile or Enfile or Enomem or Eagain or Eexist or Enoent;

    /// <summary>
    /// True if a directory could not be synced because this process may not change it, or because its file system has no such sync.
    /// </summary>
    public static bool IsForeign(IOException e) => e.HResult is Eperm or Eacces or Einval or Erofs;

    /// <summary>Reads what the page cache holds from an offset on. After any error it returns 0, and leaves the error to an ordinary read.</summary>
    public static unsafe int ReadCached(SafeFileHandle handle, long offset, Span<byte> buffer)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return 0;
        fixed (byte* start = buffer)
        {
            nint* part = stackalloc nint[] { (nint)start, buffer.Length };
            return (int)Math.Max(0, PReadV2(handle, part, 1, offset, RwfNoWait));
        }
    }

    // Do not add a flag that waits: the call would then consume a write error that the next fdatasync must report.
    public static void StartWriteBack(SafeFileHandle handle, long offset, long length)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            _ = SyncFileRange(handle, offset, length, SyncFileRangeWrite);
    }

    public static void SyncData(SafeFileHandle handle, string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(handle);
            return;
        }
        while (FDataSync(handle) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Eintr)
                throw Error("fdatasync", path, error);
        }
    }

    /// <summary>Unlike <see cref="Directory.CreateDirectory(string)"/>, this creates no parent.</summary>
    public static void CreateDirectory(string path, UnixFileMode mode)
    {
        if (OperatingSystem.IsWindows())
        {
            if (new DirectoryInfo(path) is { Parent.Exists: false })
                throw NoParent();
            Directory.CreateDirectory(path);
            return;
        }
        if (MakeDirectory(path, (uint)mode) == 0)
            return;
        var error = Marshal.GetLastPInvokeError();
        if (Directory.Exists(path))
            return;
        throw error switch
        {
            Enoent => NoParent(),
            Eacces or Eperm => new UnauthorizedAccessException($"Access to the path '{path}' is denied."),
            _ => Error("mkdir", path, error),
        };

        Exception NoParent() => new DirectoryNotFoundException($"{path} cannot be created, because its parent directory is missing");
    }

    public static void SyncDirectory(string path)
    {
        // Windows has no fsync of a directory; NTFS journals names itself.
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(path, OpenReadOnly | (OperatingSystem.IsMacOS() ? OpenCloseOnExecMac : OpenCloseOnExecLinux));
        if (descriptor < 0)
            throw Error("open", path, Marshal.GetLastPInvokeError());
        try
        {
            while (FSync(descriptor) != 0)
            {
                var error = Marshal.GetLastPInvokeError();
                if (error != Eintr)
                    throw Error("fsync", path, error);
            }
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    // An error may be that of any program's file. Each of our files learns of its own errors from its own sync.
    public static void SyncFileSystem(string path)
    {
        if (!OperatingSystem.IsLinux() || Open(path, OpenReadOnly | OpenCloseOnExecLinux) is not (>= 0 and var descriptor))
            return;
        _ = SyncFs(descriptor);
        _ = Close(descriptor);
    }

    /// <summary>False where the platform or the file system has no such call.</summary>
    public static bool TryAllocate(SafeFileHandle handle, string path, long offset, long length) =>
        TryFallocate(handle, path, 0, offset, length);

    /// <summary>False where the platform or the file system has no such call.</summary>
    public static bool TryPunchHole(SafeFileHandle handle, string path, long offset, long length) =>
        TryFallocate(handle, path, FallocKeepSize | FallocPunchHole, offset, length);

    private static bool TryFallocate(SafeFileHandle handle, string path, int mode, long offset, long length)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        while (FAllocate(handle, mode, offset, length) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error is Enosys or Eopnotsupp)
                return false;
            if (error != Eintr)
                throw Error("fallocate", path, error);
        }
        return true;
    }

    public static IOException Error(string call, string path, int error)
    {
        var message = $"{call} of {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        return error is Enospc or Edquot ? new DiskFullException(message) : new IOException(message, error);
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "sync_file_range")]
    private static partial int SyncFileRange(SafeFileHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "preadv2")]
    private static unsafe partial nint PReadV2(SafeFileHandle file, nint* parts, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(int descriptor);

    [LibraryImport("libc", EntryPoint = "mkdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int MakeDirectory(string path, uint mode);

    [LibraryImport("libc", EntryPoint = "syncfs")]
    private static partial int SyncFs(int descriptor);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int FAllocate(SafeFileHandle file, int mode, long offset, long length);
}
