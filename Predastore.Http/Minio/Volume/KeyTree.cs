using Predastore.Actors.Metadata;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Maps keys to the directories of a volume. The key <c>a/b</c> is the file <c>a/b/xl.meta</c>, and the key <c>a/</c> is
/// <c>a__XLDIR__/xl.meta</c>. What cannot be read throws <see cref="MinioVolumeException"/>, and never counts as absent.
/// Thread-safe.
/// </summary>
internal sealed class KeyTree
{
    private const string SlashSuffix = "__XLDIR__";
    private const int MetaBytesMax = 512 << 20;
    private const FileAttributes Absent = (FileAttributes)(-1);

    private static readonly Comparer<string> Order = Comparer<string>.Create(KeyRange.Compare);

    // Without these, each page would sort a huge directory again, and each version would parse the whole history of its key.
    private readonly FileCache<Entry[]> _directories = new(16, entries => entries.Length > 1000);
    private readonly FileCache<XlMeta> _files = new(4, meta => meta.Versions.Count > 8);

    /// <summary>The directory of a listed key. It is always below the root.</summary>
    public static string DirectoryOf(string root, string key)
    {
        string[] names = (key.EndsWith('/') ? key[..^1] + SlashSuffix : key).Split('/');
        return names.Any(name => name is "" or "." or ".." || name.AsSpan().ContainsAny(Path.GetInvalidFileNameChars()))
            ? throw new MinioVolumeException("MinIO cannot have stored this key")
            : Path.Join([root, .. names]);
    }

    /// <summary>Unlike <see cref="Path.Exists"/>, this fails for a path that cannot be accessed.</summary>
    public static bool Exists(string path) => MinioVolumeException.Guard(path, () => new FileInfo(path).Attributes != Absent);

    /// <summary>The keys that have a prefix and follow a marker, in S3's order. Neither becomes part of a path.</summary>
    public IEnumerable<string> Keys(string root, string prefix = "", string after = "") => Walk(root, "", prefix, after);

    /// <summary>The versions in the directory of a key; none if the key does not exist.</summary>
    public XlMeta Read(string directory) => MetaIn(directory) is not { } file
        ? new XlMeta([], 0)
        : MinioVolumeException.Guard(file.FullName, () => _files.Get(file, () => file.Length <= MetaBytesMax
            ? XlMeta.Parse(File.ReadAllBytes(file.FullName))
            : throw new InvalidDataException($"it is larger than {MetaBytesMax >> 20} MiB")));

    private static FileInfo? MetaIn(string directory) => MinioVolumeException.Guard(directory, () =>
    {
        var file = new FileInfo(Path.Join(directory, XlMeta.FileName));
        return file.Attributes == Absent || file.Attributes.HasFlag(FileAttributes.Directory) ? null : file;
    });

    private IEnumerable<string> Walk(string directory, string parent, string prefix, string after)
    {
        var info = new DirectoryInfo(directory);
        Entry[] entries = MinioVolumeException.Guard(directory, () => _directories.Get(info, () => EntriesOf(info)));
        string start = KeyRange.Compare(prefix, after) > 0 ? prefix : after;
        string first = start.StartsWith(parent, StringComparison.Ordinal) ? start[parent.Length..].Split('/')[0] : "";
        for (int index = LowerBound(entries, first); index < entries.Length; index++)
        {
            Entry entry = entries[index];
            string key = parent + entry.Label, path = Path.Join(directory, entry.Name);
            bool hasPrefix = key.StartsWith(prefix, StringComparison.Ordinal);
            if (!hasPrefix && KeyRange.Compare(key, prefix) > 0)
                yield break;
            bool isInRange = hasPrefix && KeyRange.Compare(key, after) > 0;
            if (entry.IsSubtree && (isInRange || start.StartsWith(key, StringComparison.Ordinal)))
            {
                foreach (string below in Walk(path, key, prefix, after))
                    yield return below;
            }
            else if (!entry.IsSubtree && isInRange && MetaIn(path) is not null)
            {
                yield return key;
            }
        }
    }

    // Each directory appears twice, because "a-b" sorts between the key "a" and the keys below "a/".
    private static Entry[] EntriesOf(DirectoryInfo directory)
    {
        List<Entry> entries = [];
        foreach (DirectoryInfo child in directory.EnumerateDirectories())
        {
            if (child.Attributes.HasFlag(FileAttributes.ReparsePoint))
            {
                throw new MinioVolumeException(
                    $"{child.FullName} is a symbolic link; remove it, or {MinioVolumeException.MigrateOnline}");
            }

            string name = child.Name;
            bool endsInSlash = name.EndsWith(SlashSuffix, StringComparison.Ordinal);
            entries.Add(new Entry(endsInSlash ? $"{name[..^SlashSuffix.Length]}/" : name, name, IsSubtree: false));
            entries.Add(new Entry($"{name}/", name, IsSubtree: true));
        }

        return [.. entries.OrderBy(entry => entry.Label, Order).ThenBy(entry => entry.IsSubtree)];
    }

    private static int LowerBound(Entry[] entries, string label)
    {
        (int low, int high) = (0, entries.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = KeyRange.Compare(entries[middle].Label, label) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private readonly record struct Entry(string Label, string Name, bool IsSubtree);
}
