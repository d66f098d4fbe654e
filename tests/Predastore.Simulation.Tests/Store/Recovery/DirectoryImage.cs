using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>A directory with its files and databases at one instant, like a snapshot of a volume.</summary>
internal sealed class DirectoryImage
{
    private readonly string _path;
    private readonly List<(string Path, byte[]? Bytes)> _entries = [];
    private readonly MemoryKvFactory _databases = new();

    public DirectoryImage(MemoryDisk disk, MemoryKvFactory databases, string path)
    {
        _path = path;
        databases.CopyTo(_databases, path);
        HashSet<string> files = [.. disk.Files().Select(file => file.Path)];
        Read(path);

        void Read(string entry)
        {
            _entries.Add((entry, files.Contains(entry) ? disk.ReadFile(entry, int.MaxValue) : null));
            foreach (string name in files.Contains(entry) ? [] : disk.List(entry))
                Read(Path.Combine(entry, name));
        }
    }

    /// <summary>Durably removes a directory with its databases.</summary>
    public static void Remove(MemoryDisk disk, MemoryKvFactory databases, string path)
    {
        List<(string Path, byte[]? Bytes)> entries = disk.Exists(path) ? new DirectoryImage(disk, databases, path)._entries : [];
        foreach ((string entry, _) in Enumerable.Reverse(entries))
        {
            disk.DeleteDirectory(entry);
            disk.SyncDirectory(Path.GetDirectoryName(entry)!);
        }

        new MemoryKvFactory().CopyTo(databases, path);
    }

    /// <summary>Durably replaces the directory on a stopped machine.</summary>
    public void WriteTo(MemoryDisk disk, MemoryKvFactory databases)
    {
        Remove(disk, databases, _path);
        _databases.CopyTo(databases, _path);
        foreach ((string entry, byte[]? bytes) in _entries)
        {
            if (bytes is null)
                disk.CreateDurableDirectory(entry);
            else
                disk.ReplaceFile(entry, bytes);
        }
    }
}
