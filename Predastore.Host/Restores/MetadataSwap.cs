using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Files;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// Replaces the metadata of a stopped node, and keeps the old one. The metadata directory may be a mount point, so everything
/// moves inside it. The swap can be interrupted at any step and run again.
/// <code>
/// DB/restoring                   the new metadata until it is complete
/// DB/set-aside-TIME              the old metadata; set-aside-partial while it moves
/// DISK/metadata-set-aside-TIME   the old mirror of the metadata on a data disk
/// </code>
/// </summary>
internal sealed class MetadataSwap(string? folder, IEnumerable<string> disks)
{
    private const string Staging = "restoring", Prefix = MirrorSettings.SetAsidePrefix;

    private readonly FileDisk _disk = new();

    /// <summary>The directories that have metadata now, whether it is usable or not.</summary>
    public IEnumerable<string> Occupied => new[] { folder }.OfType<string>().Where(own => ContentOf(own).Length > 0)
        .Concat(Mirrors.Where(mirror => File.Exists(Path.Combine(mirror, IdentityFile.Name))));

    private IEnumerable<string> Mirrors => disks.Select(MirrorSettings.CopyOn).Where(Directory.Exists);

    /// <summary>The names in a directory, without those that a restore leaves in place. The identity comes last.</summary>
    public static string[] ContentOf(string path) => !Directory.Exists(path) ? [] :
    [
        .. new FileDisk().List(path)
            .Where(name => name is not (Staging or FolderLocks.FileName)
                && !name.StartsWith(Prefix, StringComparison.Ordinal))
            .OrderBy(name => name == IdentityFile.Name),
    ];

    /// <param name="make">Makes the new metadata at a path; null to leave the node without any.</param>
    /// <param name="now">Names the directories.</param>
    /// <param name="kept">Is told each directory that has old metadata now.</param>
    public void Run(Action<string>? make, DateTimeOffset now, Action<string> kept)
    {
        if (folder is null)
            return;
        string staging = Path.Combine(folder, Staging), partial = Path.Combine(folder, Prefix + "partial");
        string name = FormattableString.Invariant($"{Prefix}{now.UtcDateTime:yyyyMMdd'T'HHmmss}Z");

        // No node has run on it, and its source still exists.
        _disk.DeleteDirectory(staging);
        make?.Invoke(staging);
        foreach (string mirror in Mirrors)
        {
            string aside = Rename(mirror, $"{mirror}-{name}");
            if (Directory.EnumerateDirectories(aside).Any())
                kept(aside);
        }

        if (ContentOf(partial).Intersect(ContentOf(folder)).Any())
            kept(Rename(partial, Path.Combine(folder, name)));
        MoveContent(folder, partial);
        if (Directory.Exists(partial))
            kept(Rename(partial, Path.Combine(folder, name)));
        MoveContent(staging, folder);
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
