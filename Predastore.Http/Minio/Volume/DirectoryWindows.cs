using System.IO.Enumeration;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// A subdirectory in the order of keys. Each appears twice, because "a-b" sorts between the key "a" and the keys below "a/".
/// </summary>
/// <param name="Name">The name of the directory.</param>
/// <param name="IsSubtree">False for the key of the directory itself, and true for the keys below it.</param>
internal readonly record struct DirectoryEntry(string Name, bool IsSubtree) : IComparable<DirectoryEntry>
{
    /// <summary>How the directory of a key ends, if the key ends in a slash.</summary>
    public const string SlashSuffix = "__XLDIR__";

    /// <summary>What it adds to the key of its parent.</summary>
    public string Label => EndsInSlash ? $"{Stem}/" : Name;

    private bool EndsInSlash => IsSubtree || Name.EndsWith(SlashSuffix, StringComparison.Ordinal);

    private ReadOnlySpan<char> Stem => EndsInSlash && !IsSubtree ? Name.AsSpan(..^SlashSuffix.Length) : Name;

    public int CompareTo(DirectoryEntry other)
    {
        int same = Stem.CommonPrefixLength(other.Stem);
        int order = RankAt(same) - other.RankAt(same);
        return order != 0 ? order : IsSubtree.CompareTo(other.IsSubtree);
    }

    // In UTF-8 the characters of surrogate pairs come last.
    private int RankAt(int index) => index == Stem.Length ? (EndsInSlash ? '/' : -1)
        : char.IsSurrogate(Name[index]) ? Name[index] + 0x10000 : Name[index];
}

/// <summary>
/// Sorts directories. One can have millions of entries, so only a window of them is in memory, and the directory is read again
/// for the next window. The last few windows are kept, because each page of a listing needs one. Thread-safe.
/// </summary>
/// <param name="entriesMax">The size of a window.</param>
internal sealed class DirectoryWindows(int entriesMax)
{
    private const int KeptMax = 4, KeptEntriesMin = 1000;

    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };
    private static readonly Comparer<DirectoryEntry> Descending = Comparer<DirectoryEntry>.Create((a, b) => b.CompareTo(a));

    // The least recently used window comes first.
    private readonly List<Window> _kept = [];

    /// <summary>The entries from one on, sorted.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="modified">Its time. A window of another time is not used.</param>
    /// <param name="from">Need not exist.</param>
    public IEnumerable<DirectoryEntry> From(string path, long modified, DirectoryEntry from)
    {
        for (Window? before = null; ;)
        {
            Window window = Find(path, modified, from, before)
                ?? Keep(MinioVolumeException.Guard(path, () => Read(path, modified, from)), before);
            int index = Array.BinarySearch(window.Entries, from);
            for (index = index < 0 ? ~index : before is null ? index : index + 1; index < window.Entries.Length; index++)
                yield return window.Entries[index];
            if (window.IsLast)
                yield break;
            (before, from) = (window, window.Entries[^1]);
        }
    }

    // A directory that has just been deleted is empty. The caller notices if the whole drive has gone.
    private static IEnumerable<string> NamesIn(string path)
    {
        try
        {
            return new FileSystemEnumerable<string>(path, (ref entry) => entry.FileName.ToString(), Everything)
            {
                ShouldIncludePredicate = (ref entry) => entry.IsDirectory,
            };
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private Window? Find(string path, long modified, DirectoryEntry from, Window? before)
    {
        lock (_kept)
        {
            Window? found = _kept.Find(one => one != before && one.Path == path && one.Modified == modified
                && one.From.CompareTo(from) <= 0 && (one.IsLast || from.CompareTo(one.Entries[^1]) < 0));
            if (found is not null && _kept.Remove(found))
                _kept.Add(found);
            return found;
        }
    }

    private Window Keep(Window window, Window? replaced)
    {
        lock (_kept)
        {
            _kept.RemoveAll(one => one == replaced || (one.Path == window.Path && one.Modified != window.Modified));
            if (window.Scanned >= KeptEntriesMin)
                _kept.Add(window);
            if (_kept.Count > KeptMax)
                _kept.RemoveAt(0);
        }

        return window;
    }

    private Window Read(string path, long modified, DirectoryEntry from)
    {
        var first = new PriorityQueue<bool, DirectoryEntry>(Descending);
        (bool isLast, long scanned) = (true, 0);
        foreach (string name in NamesIn(path))
        {
            scanned++;
            Add(new DirectoryEntry(name, IsSubtree: false));
            Add(new DirectoryEntry(name, IsSubtree: true));
        }

        return new Window(path, modified, from, [.. first.UnorderedItems.Select(item => item.Priority).Order()], isLast, scanned);

        void Add(DirectoryEntry entry)
        {
            if (entry.CompareTo(from) < 0)
                return;
            isLast &= first.Count < entriesMax;
            if (isLast)
                first.Enqueue(false, entry);
            else
                first.EnqueueDequeue(false, entry);
        }
    }

    private sealed class Window(
        string path, long modified, DirectoryEntry from, DirectoryEntry[] entries, bool isLast, long scanned)
    {
        public string Path => path;

        public long Modified => modified;

        public DirectoryEntry From => from;

        public DirectoryEntry[] Entries => entries;

        public bool IsLast => isLast;

        public long Scanned => scanned;
    }
}
