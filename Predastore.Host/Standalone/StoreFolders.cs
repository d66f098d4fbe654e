using System.Runtime.InteropServices;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Standalone;

/// <summary>
/// The folders of <c>s3d server</c>, as they were found. Looking changes nothing.
/// <code>
/// DIR/_predastore/disk           the shards of this disk; its identity has the storage id
/// DIR/_predastore/node-1/db      the metadata; in the home only
/// DIR/_predastore/disk/metadata  a copy of it, or the stamp that names the copies; in all other folders
/// DIR/_predastore/store          the StoreNote
/// DIR/_predastore/master.key     unless it is kept elsewhere
/// DIR/_predastore/root.key       unless variables give the key
/// DIR/_predastore/*.spare        checksummed copies of these three
/// DIR/_predastore/last-start.toml  see LastStart; in the home only
/// </code>
/// </summary>
/// <param name="Home">The <c>_predastore</c> with the node's own folder.</param>
/// <param name="Disks">The folder of each storage id, from 1 on.</param>
/// <param name="Note">Null for a new store.</param>
internal sealed partial record StoreFolders(string Home, IReadOnlyList<string> Disks, StoreNote? Note)
{
    /// <summary>Marks the directories of a cluster member.</summary>
    public const string MemberFileName = "member";

    private const string Own = NodeOptions.StoreFolder, DiskName = "disk", DbName = "node-1/db";

    public string NoteFile => Path.Combine(Home, StoreNote.FileName);

    /// <summary>The replica's own folder.</summary>
    public string Db => Path.GetFullPath(Path.Combine(Home, DbName));

    /// <summary>The <c>_predastore</c> of each other folder.</summary>
    public IEnumerable<string> Others => Disks.Select(Parent).Where(own => own != Home);

    /// <summary>Each <c>_predastore</c>, the home first.</summary>
    public IReadOnlyList<string> All => [Home, .. Others];

    /// <summary>True if some folders have objects, and all with the metadata are lost.</summary>
    public bool LacksMetadata { get; private init; }

    /// <summary>True if the node has accepted the disk of a <c>_predastore</c>.</summary>
    public static bool HasDisk(string own) => File.Exists(Path.Combine(own, DiskName, IdentityFile.Name));

    /// <summary>False for a new disk, which has neither the note nor a member file yet.</summary>
    public static bool IsSetUp(string own)
        => File.Exists(Path.Combine(own, StoreNote.FileName)) || File.Exists(Path.Combine(own, MemberFileName));

    /// <summary>The cluster that the disk of a <c>_predastore</c> belongs to, or null.</summary>
    public static Guid? ClusterOf(string own) => IdentityOf(Path.Combine(own, DiskName))?.ClusterId;

    /// <exception cref="StartupException">They are not those of one store, and cannot become one.</exception>
    public static StoreFolders Look(IReadOnlyList<string> folders, string? importedVolume = null, bool allowsOtherFiles = false)
    {
        foreach (string folder in folders)
            RequireUsable(folder, allowsOtherFiles, isImported: folder == importedVolume);
        string[] owns = [.. folders.Select(folder => Path.Combine(folder, Own))];
        if (Array.Find(owns, own => File.Exists(Path.Combine(own, MemberFileName))) is { } member)
        {
            throw new StartupException(
                $"{Parent(member)} belongs to a cluster, not to a single server; add hosts with 's3d server --join', "
                + $"and restore with --config {Path.Combine(member, "cluster.toml")} --node N", ExitCode.Usage);
        }

        string[] disks = [.. owns.Select(own => Path.Combine(own, DiskName))];
        DiskIdentity?[] identities = [.. disks.Select(IdentityOf)];
        uint?[] ids = [.. identities.Select(identity => identity?.Number)];
        StoreNote? note = NoteOf(owns, identities);
        // The home is the only folder without a place for a copy. If it is lost, an empty folder becomes the home.
        string home = owns.OrderByDescending(own => Directory.Exists(Path.Combine(own, DbName)))
            .ThenBy(own => Directory.Exists(CopyIn(own))).ThenBy(HasDisk).First();
        bool hasMetadata = owns.SelectMany(own => new[] { Path.Combine(own, DbName), CopyIn(own) })
            .Any(copy => File.Exists(Path.Combine(copy, IdentityFile.Name)));
        return new StoreFolders(home, note is null ? disks : InOrder(disks, ids, note), note)
        {
            LacksMetadata = ids.Any(id => id is not null) && (note is null || !hasMetadata),
        };

        static string CopyIn(string own) => MirrorSettings.CopyOn(Path.Combine(own, DiskName));
    }

    private static StoreNote? NoteOf(string[] owns, DiskIdentity?[] identities)
    {
        string[] files = [.. owns.Select(own => Path.Combine(own, StoreNote.FileName))];
        (string Own, StoreNote? Note, bool IsChecked, Guid? Cluster)[] found =
        [
            .. files.Select(StoreFiles.ReadSpare).Select((spare, at) => (owns[at],
                    Note: StoreNote.TryDecode(spare ?? StoreFiles.Read(files[at])), spare is not null,
                    Cluster: identities[at]?.ClusterId))
                .Where(one => one.Note is not null).OrderBy(one => one.Cluster is null),
        ];
        if (found is not [var first, ..])
            return Array.Find(files, File.Exists) is { } damaged ? StoreNote.Parse(File.ReadAllText(damaged), damaged) : null;

        // Disks of one cluster are one store, so notes that differ among them are damaged.
        StoreNote? best = found.Where(one => one.Cluster == first.Cluster).OrderByDescending(one => one.IsChecked)
            .ThenByDescending(one => found.Count(same => same.Note == one.Note))
            .ThenByDescending(one => one.Note == StoreNote.For(owns.Length, one.Note!.Region)).First().Note;
        string? other = Array.Find(found, one => one.Cluster is null ? one.Note != best : one.Cluster != first.Cluster).Own;
        return other is not null
            ? throw new StartupException($"{Parent(Array.Find(found, one => one.Note == best).Own)} and {Parent(other)} belong "
                + "to different stores; run each with its own 's3d server'")
            : best;
    }

    // An empty folder takes the place of a lost disk.
    private static string[] InOrder(string[] disks, uint?[] ids, StoreNote note)
    {
        if (disks.Length != note.Disks)
        {
            throw new StartupException(
                $"this store was created on {Count(note.Disks)}, but the command specifies {Count(disks.Length)}; "
                + "specify the same directories" + (note.Disks > 1 ? ", with an empty directory for a lost disk" : ""));
        }

        if (Array.FindIndex(
            ids, id => id > note.Disks || (id is not null && ids.Count(same => same == id) > 1)) is >= 0 and int wrong)
            throw new StartupException(
                $"{Parent(Parent(disks[wrong]))} is a copy, or a disk of another store; specify the correct directory");
        var empty = new Queue<string>(disks.Where((_, at) => ids[at] is null));
        return [.. Enumerable.Range(1, note.Disks)
            .Select(id => Array.IndexOf(ids, (uint)id) is >= 0 and int at ? disks[at] : empty.Dequeue())];

        static string Count(int folders) => folders == 1 ? "one directory" : $"{folders} directories";
    }

    // The node itself reports a disk that it cannot read, and goes on without it.
    public static DiskIdentity? IdentityOf(string disk)
    {
        try
        {
            return StorageIdentity.TryRead(new FileDisk(), disk);
        }
        catch (Exception error) when (error is IOException or IdentityException)
        {
            return null;
        }
    }

    /// <summary>Empty folders with the name of a bucket. Scripts make them, because MinIO takes them for buckets.</summary>
    /// <remarks>Those of a MinIO volume are imported once, and must not come back after they are deleted.</remarks>
    public static string[] BucketsIn(string folder) => !Directory.Exists(folder) || MinioVolume.IsIn(folder) ? [] :
    [
        .. Directory.EnumerateDirectories(folder).Select(path => Path.GetFileName(path))
            .Where(name => ResourceName.IsValidBucket(name) && IsEmptyFolder(Path.Combine(folder, name))),
    ];

    public static void RequireUsable(string folder, bool allowsOtherFiles = false, bool isImported = false)
    {
        if (File.Exists(folder))
            throw new StartupException($"{folder} is a file; specify a data directory");
        if (!Directory.Exists(folder))
            return;
        try
        {
            string[] entries = [.. Directory.EnumerateFileSystemEntries(folder).Select(entry => Path.GetFileName(entry))];
            if (entries.Contains(Own))
                _ = Directory.GetFileSystemEntries(Path.Combine(folder, Own));
            else if (!isImported && (!allowsOtherFiles || entries.Contains(".minio.sys")))
                RequireUnused(folder, [.. entries.Except(BucketsIn(folder)).Order(StringComparer.Ordinal)]);
        }
        catch (UnauthorizedAccessException)
        {
            throw NoRights(folder);
        }
    }

    /// <summary>The error for a folder of another user.</summary>
    public static StartupException NoRights(string folder) => new(OperatingSystem.IsWindows()
        ? $"user {Environment.UserName} has no permission to use {folder}; give that user full control of the directory"
        : $"user {UserId()} has no permission to use {folder}; run 'chown -R {UserId()} {folder}' as root, "
            + "or run s3d as the owner of the directory (in a container: the image with the tag 'root')");

    private static void RequireUnused(string folder, string[] entries)
    {
        if (entries.Contains(".minio.sys"))
        {
            throw new StartupException(
                $"{folder} contains MinIO data, which s3d has not touched; to import it, stop MinIO and run 's3d server' with "
                + $"{MinioImportStart.Flag} {folder} or {MinioImportStart.Variable}={folder}, or else "
                + MinioVolumeException.MigrateOnline);
        }

        if (Array.Find(entries, name => !StrayFiles.IsStray(name)) is { } foreign)
            throw new StartupException(
                $"{folder} contains {foreign}, which does not belong to this store, so nothing was changed; "
                    + "specify an empty directory, or start once with --compat to leave the other files beside the store");
    }

    private static bool IsEmptyFolder(string path)
    {
        try
        {
            return !StrayFiles.OtherNamesIn(path).Any();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string Parent(string path) => Path.GetDirectoryName(path)!;

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint UserId();
}
