using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Locks on the data folders of the nodes of this process, taken before anything else is done with them: a second process on the same disks
/// would close the write sessions of the first one, and count itself as its successor. The locks end with the process, however it ends.
/// </summary>
internal sealed partial class FolderLocks : IDisposable
{
    /// <summary>The file in each folder that is locked. What it holds does not matter.</summary>
    public const string FileName = "lock";

    // Databases of a node lock themselves when they are opened. A process of an earlier version has no other locks.
    private const string DatabaseLock = "LOCK";

    // F_TLOCK of unistd.h.
    private const int LockWithoutWaiting = 2;

    private static readonly string[] Databases = ["journal", "index"];

    private readonly List<HeldLock> _held = [];

    /// <summary>Takes the folders of a node.</summary>
    /// <exception cref="StartupException">Another process has one of them.</exception>
    public void Take(uint node, string? db, IEnumerable<DiskPath> disks)
    {
        if (db is not null)
            Take(node, [db]);
        foreach (DiskPath storage in disks)
        {
            try
            {
                Lock(node, storage.Folder);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The node starts without a failing disk, and reports it. Its index has a lock of its own.
            }
        }
    }

    /// <summary>Takes folders that must all work.</summary>
    public void Take(uint node, IEnumerable<string> folders)
    {
        foreach (string folder in folders)
        {
            try
            {
                Lock(node, folder);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new StartupException(
                    $"cannot write to {folder}: {e.Message}; correct the path or the permissions of the directory");
            }
        }
    }

    /// <summary>Makes sure that no process has the folder of a node that has stopped. Changes nothing in it.</summary>
    /// <exception cref="StartupException">One has it.</exception>
    public static void RequireFree(string folder)
    {
        foreach (string file in Databases.Select(name => Path.Combine(folder, name, DatabaseLock)).Prepend(Path.Combine(folder, FileName)).Where(File.Exists))
        {
            try
            {
                using FileStream free = TryLock(file, FileMode.Open)
                    ?? throw new StartupException($"{folder} is in use by {WhoHas(file)}; stop that process first");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Whoever may not write there has a copy, or a disk that is mounted to be read.
            }
        }
    }

    public void Dispose()
    {
        foreach (HeldLock file in _held)
            file.Dispose();
    }

    private void Lock(uint node, string folder)
    {
        new FileDisk().CreateDurableDirectory(folder);
        string file = Path.Combine(folder, FileName);
        FileStream locked = TryLock(file, FileMode.OpenOrCreate) ?? throw Taken(node, folder, file);
        _held.Add(new HeldLock(locked, () => TryLock(file, FileMode.Open), TimeProvider.System));
        foreach (string database in Databases.Select(name => Path.Combine(folder, name, DatabaseLock)).Where(File.Exists))
        {
            // Given back at once: the database takes it when it is opened.
            using FileStream free = TryLock(database, FileMode.Open) ?? throw Taken(node, folder, database);
        }
    }

    // Locked as databases do it, which lets others read and copy the file.
    private static FileStream? TryLock(string path, FileMode mode)
    {
        var file = new FileStream(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        try
        {
            // .NET has no such lock on macOS. On Windows an empty range locks nothing, and a locked range cannot be read.
            if (OperatingSystem.IsWindows())
                file.Lock(int.MaxValue, 1);
            else if (!OperatingSystem.IsMacOS())
                file.Lock(0, 0);
            else if (LockFile(file.SafeFileHandle, LockWithoutWaiting, 0) != 0)
                throw new IOException($"{path} is locked");
            return file;
        }
        catch (IOException)
        {
            file.Dispose();
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "lockf")]
    private static partial int LockFile(SafeFileHandle file, int command, long length);

    private static StartupException Taken(uint node, string folder, string file) => new(
        $"{folder} of node {node} is in use by {WhoHas(file)}; stop that process first, or give this node its own directories");

    // The system tells who has a file open; another user's processes, and those of other containers, stay unnamed.
    private static string WhoHas(string file)
    {
        string target = Path.GetFullPath(file);
        foreach (string process in Directory.Exists("/proc/self/fd") ? Directory.EnumerateDirectories("/proc") : [])
        {
            if (!int.TryParse(Path.GetFileName(process), out int pid) || pid == Environment.ProcessId)
                continue;
            try
            {
                if (Directory.EnumerateFiles(Path.Combine(process, "fd")).Any(open => new FileInfo(open).LinkTarget == target))
                    return $"process {pid} ({File.ReadAllText(Path.Combine(process, "cmdline")).Replace('\0', ' ').Trim()})";
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // It has ended, or is not for this user to look at.
            }
        }

        return "another process, which this user cannot see";
    }
}
