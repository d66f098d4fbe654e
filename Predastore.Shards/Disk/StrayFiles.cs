using System.Collections.Frozen;

namespace Predastore.Shards.Disk;

/// <summary>
/// Files and directories that operating systems, file managers and NAS software create in any directory. They are ignored, and a
/// directory that holds nothing else counts as empty. No file of a store or repository has such a name.
/// </summary>
public static class StrayFiles
{
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "lost+found", "@eaDir", "@tmp", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot", "Thumbs.db", "desktop.ini",
        "System Volume Information", "$RECYCLE.BIN", "Network Trash Folder", "Temporary Items", "Icon\r");

    /// <summary>True for the name of such an entry. That includes every name with a leading dot.</summary>
    public static bool IsStray(string name) => name.StartsWith('.') || Names.Contains(name);

    /// <summary>True if any part of a relative path is stray.</summary>
    public static bool IsInPath(string relativePath) => relativePath.Split('/', Path.DirectorySeparatorChar).Any(IsStray);

    /// <summary>The names in a directory, without the stray ones.</summary>
    public static IEnumerable<string> OtherNamesIn(string directory)
        => Directory.EnumerateFileSystemEntries(directory).Select(path => Path.GetFileName(path)).Where(name => !IsStray(name));
}
