using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;

namespace Predastore.Host.Files;

/// <summary>
/// Replaces the metadata of a stopped node, and keeps the old one. The metadata directory may be a mount point, so everything
/// moves inside it. The swap can be interrupted at any step and run again.
/// <code>
/// DB/restoring                   the new metadata until it is complete
/// DB/set-aside-TIME              the old metadata; set-aside-partial while it moves
/// DISK/metadata-set-aside-TIME   the old mirror of the metadata on a data disk
/// </code>
/// </summary>
internal sealed class MetadataSwap(string? directory, IEnumerable<string> disks)
{
    private const string Staging = "restoring", Prefix = MirrorSettings.SetAsidePrefix;

    private readonly FileDisk _disk = new();

    /// <summary>The directories that hold metadata now, usable or not.</summary>
    public IEnumerable<string> Occupied => new[] { directory }.OfType<string>().Where(own => ContentOf(own).Length > 0)
        .Concat(Mirrors.Where(mirror => File.Exists(Path.Combine(mirror, IdentityFile.Name))));

    private IEnumerable<string> Mirrors => disks.Select(MirrorSettings.CopyOn).Where(Directory.Exists);

    /// <summary>
    /// The entries of a directory that a restore moves. The identity file is last, because it makes the directory valid.
    /// </summary>
    public static string[] ContentOf(string path) => !Directory.Exists(path) ? [] :
    [
        .. new FileDisk().List(path)
            .Where(name => name is not (Staging or FolderLocks.FileName)
                && !name.StartsWith(Prefix, StringComparison.Ordinal))
            .OrderBy(name => name == IdentityFile.Name),
    ];

    /// <param name="create">Creates the new metadata at a path; null to leave the node without any.</param>
    /// <param name="now">The time in the names of the set-aside directories.</param>
    /// <param name="onSetAside">Called for each directory to which old metadata was moved.</param>
    /// <param name="beforeUse">Writes what no node may start without. Neither the old nor the new metadata is in place.</param>
    public void Run(Action<string>? create, DateTimeOffset now, Action<string> onSetAside, Action? beforeUse = null)
    {
        if (directory is null)
        {
            beforeUse?.Invoke();
            return;
        }

        string staging = Path.Combine(directory, Staging), partial = Path.Combine(directory, Prefix + "partial");
        string name = FormattableString.Invariant($"{Prefix}{now.UtcDateTime:yyyyMMdd'T'HHmmss}Z");

        // Left by an interrupted restore. No node has run on it, and its source still exists.
        _disk.DeleteDirectory(staging);
        create?.Invoke(staging);
        foreach (string mirror in Mirrors)
        {
            string aside = Rename(mirror, $"{mirror}-{name}");
            if (Directory.EnumerateDirectories(aside).Any())
                onSetAside(aside);
        }

        // An interrupted swap is normally continued. If a node has created new files since, the two sets must not be mixed.
        if (ContentOf(partial).Intersect(ContentOf(directory)).Any())
            onSetAside(Rename(partial, Path.Combine(directory, name)));
        MoveContent(directory, partial);
        if (Directory.Exists(partial))
            onSetAside(Rename(partial, Path.Combine(directory, name)));
        beforeUse?.Invoke();
        MoveContent(staging, directory);
        _disk.DeleteDirectory(staging);
    }

    private void MoveContent(string from, string to)
    {
        foreach (string name in ContentOf(from))
        {
            _disk.CreateDurableDirectory(to);
            Rename(Path.Combine(from, name), Path.Combine(to, name));
            _disk.SyncDirectory(from);
        }
    }

    private string Rename(string from, string wanted)
    {
        string to = wanted;
        for (int number = 2; Path.Exists(to); number++)
            to = $"{wanted}-{number}";
        _disk.Rename(from, to);
        _disk.SyncDirectory(Path.GetDirectoryName(to)!);
        return to;
    }
}
