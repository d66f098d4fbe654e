using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>Files that only their owner may read.</summary>
internal static class PrivateFile
{
    /// <summary>
    /// Makes a file with mode 0600, complete or not at all: it is written beside its place, synced, and linked in without
    /// replacing anything.
    /// </summary>
    /// <exception cref="IOException">The file exists, or cannot be made.</exception>
    public static void WriteNew(string path, ReadOnlySpan<byte> content) => Write(path, content, overwrite: false);

    /// <summary>As <see cref="WriteNew"/>, but the file takes the place of one that exists.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> content) => Write(path, content, overwrite: true);

    private static void Write(string path, ReadOnlySpan<byte> content, bool overwrite)
    {
        string full = Path.GetFullPath(path);
        string temporary = $"{full}.{Environment.ProcessId}.tmp";
        try
        {
            using (FileStream file = OwnerOnlyFile.Create(temporary))
            {
                file.Write(content);
                file.Flush(flushToDisk: true);
            }
            File.Move(temporary, full, overwrite);
            new FileDisk().SyncDirectory(Path.GetDirectoryName(full)!);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
    }

    /// <summary>Makes a file without a name in the temporary folder, so that even a killed process leaves nothing behind.</summary>
    public static FileStream CreateTemporary()
    {
        string path = Path.GetTempFileName();
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        return file;
    }

    /// <summary>Makes a folder that only its owner may enter, if it is not there. Its name survives a power cut.</summary>
    public static void CreateFolder(string path)
    {
        if (Directory.Exists(path))
            return;
        var disk = new FileDisk();
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        disk.CreateDurableDirectory(Path.GetDirectoryName(path) ?? path);
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        disk.CreateDurableDirectory(path);
    }
}
