using Predastore.Actors.Metadata;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Maps keys to the directories of a drive. The key <c>a/b</c> is the file <c>a/b/xl.meta</c>, and the key <c>a/</c> is
/// <c>a__XLDIR__/xl.meta</c>. What cannot be read throws <see cref="MinioVolumeException"/>, and never counts as absent.
/// Thread-safe.
/// </summary>
/// <param name="windowEntries">See <see cref="DirectoryWindows"/>.</param>
internal sealed class KeyTree(int windowEntries = 1 << 16)
{
    private const string LegacyFileName = "xl.json";
    private const FileAttributes Absent = (FileAttributes)(-1);

    private readonly DirectoryWindows _directories = new(windowEntries);

    /// <summary>The name under which MinIO stores a key, and chooses its erasure set.</summary>
    public static string StoredName(string key) => key.EndsWith('/') ? key[..^1] + DirectoryEntry.SlashSuffix : key;

    /// <summary>The directory of a key, which is always below the root; null if MinIO cannot have stored this key.</summary>
    public static string? DirectoryOf(string root, string key)
    {
        string[] names = StoredName(key).Split('/');
        return key.EndsWith(DirectoryEntry.SlashSuffix, StringComparison.Ordinal)
            || names.Any(name => name is "" or "." or ".." || name.AsSpan().ContainsAny(Path.GetInvalidFileNameChars()))
            ? null
            : Path.Join([root, .. names]);
    }

    /// <summary>Unlike <see cref="Path.Exists"/>, this fails for a path that cannot be accessed.</summary>
    public static bool Exists(string path) => MinioVolumeException.Guard(path, () => new FileInfo(path).Attributes != Absent);

    /// <summary>The metadata file of a key; null if there is none. No symbolic link leads to it.</summary>
    public static FileInfo? Find(string root, string key)
    {
        if (DirectoryOf(root, key) is not { } directory || MetaIn(directory) is not { } file)
            return null;
        RequireNoLinks(root, directory);
        return file;
    }

    /// <summary>Refuses the directory of a key if a symbolic link below the root leads to it.</summary>
    public static void RequireNoLinks(string root, string directory)
    {
        for (string above = directory; above.Length > root.Length; above = Path.GetDirectoryName(above)!)
            _ = DirectoryAt(above);
    }

    /// <summary>The keys that have a prefix and follow a marker, in S3's order. Neither becomes part of a path.</summary>
    public IEnumerable<(string Key, FileInfo File)> Keys(KeyWalk walk) => Directory.Exists(walk.Root)
        ? Walk(walk, new DirectoryInfo(walk.Root), "")
        : throw new MinioVolumeException($"{walk.Root} is missing; mount the drive again");

    private static FileInfo? MetaIn(string directory) => MinioVolumeException.Guard(directory, () =>
    {
        try
        {
            return FileAt(XlMeta.FileName) ?? FileAt(LegacyFileName);
        }
        catch (PathTooLongException)
        {
            return null;
        }

        FileInfo? FileAt(string name) => new FileInfo(Path.Join(directory, name)) is var file
            && file.Attributes != Absent && !file.Attributes.HasFlag(FileAttributes.Directory) ? file : null;
    });

    // Null if it has just been deleted.
    private static DirectoryInfo? DirectoryAt(string path)
    {
        var directory = new DirectoryInfo(path);
        FileAttributes attributes = MinioVolumeException.Guard(path, () => directory.Attributes);
        return attributes == Absent ? null : !attributes.HasFlag(FileAttributes.ReparsePoint) ? directory
            : throw new MinioVolumeException($"{path} is a symbolic link; remove it, or {MinioVolumeException.MigrateOnline}");
    }

    private IEnumerable<(string Key, FileInfo File)> Walk(KeyWalk walk, DirectoryInfo directory, string parent)
    {
        (string prefix, string after) = (walk.Prefix, walk.After);
        long modified = MinioVolumeException.Guard(directory.FullName, () => directory.LastWriteTimeUtc.Ticks);
        if (parent.StartsWith(prefix, StringComparison.Ordinal))
            walk.Newest = Math.Max(walk.Newest, modified);
        string start = KeyRange.Compare(prefix, after) > 0 ? prefix : after;
        string first = start.StartsWith(parent, StringComparison.Ordinal) ? start[parent.Length..].Split('/')[0] : "";

        // A name with the suffix sorts as if it ended in a slash.
        first = first.EndsWith(DirectoryEntry.SlashSuffix, StringComparison.Ordinal) ? first[..^1] : first;
        long version = walk.OnlyShrinks ? 0 : modified;
        foreach (DirectoryEntry entry in _directories.From(directory.FullName, version, new(first, false)))
        {
            string key = parent + entry.Label, path = Path.Join(directory.FullName, entry.Name);
            bool hasPrefix = key.StartsWith(prefix, StringComparison.Ordinal);
            if (!hasPrefix && KeyRange.Compare(key, prefix) > 0)
                yield break;
            bool isInRange = hasPrefix && KeyRange.Compare(key, after) > 0;
            if (entry.IsSubtree && (isInRange || start.StartsWith(key, StringComparison.Ordinal)))
            {
                foreach ((string, FileInfo) below in DirectoryAt(path) is { } child ? Walk(walk, child, key) : [])
                    yield return below;
            }
            else if (!entry.IsSubtree && isInRange && MetaIn(path) is { } file && DirectoryAt(path) is not null)
            {
                walk.Newest = Math.Max(walk.Newest, file.LastWriteTimeUtc.Ticks);
                yield return (key, file);
            }
        }
    }
}

/// <summary>One listing of a directory tree.</summary>
/// <param name="Root">The directory of a bucket.</param>
/// <param name="Prefix">Only keys with this prefix are listed.</param>
/// <param name="After">The listing starts after this key.</param>
internal sealed record KeyWalk(string Root, string Prefix = "", string After = "")
{
    /// <summary>
    /// True if nothing is ever added below the root, so that a directory need not be read again when it changes.
    /// </summary>
    public bool OnlyShrinks { get; init; }

    /// <summary>The latest change of a file or directory that the listing has passed, in ticks.</summary>
    public long Newest { get; set; }
}
