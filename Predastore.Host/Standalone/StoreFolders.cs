using System.Runtime.InteropServices;
using Predastore.Host.Config;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;

namespace Predastore.Host.Standalone;

/// <summary>
/// The folders of <c>s3d server</c>, as they were found. Looking changes nothing.
/// <code>
/// DIR/_predastore/disk        the shards of this disk; its identity has the storage id
/// DIR/_predastore/store       the StoreNote. This and the following are in one folder only.
/// DIR/_predastore/node-1/db   the metadata
/// DIR/_predastore/master.key  unless it is kept elsewhere
/// DIR/_predastore/root.key    unless variables give the key
/// </code>
/// </summary>
/// <param name="Home">The <c>_predastore</c> that has the metadata.</param>
/// <param name="Disks">The folder of each storage id, from 1 on.</param>
/// <param name="Note">Null for a new store.</param>
internal sealed partial record StoreFolders(string Home, IReadOnlyList<string> Disks, StoreNote? Note)
{
    // No bucket can have this name.
    private const string Own = "_predastore";

    public string NoteFile => Path.Combine(Home, StoreNote.FileName);

    /// <summary>True if some folders have objects, and the one with the metadata is lost.</summary>
    public bool LacksMetadata { get; private init; }

    /// <exception cref="StartupException">They are not those of one store, and cannot become one.</exception>
    public static StoreFolders Look(IReadOnlyList<string> folders)
    {
        foreach (string folder in folders)
            RequireUsable(folder);
        string[] owns = [.. folders.Select(folder => Path.Combine(folder, Own))];
        string[] homes = [.. owns.Where(own => File.Exists(Path.Combine(own, StoreNote.FileName)))];
        string[] disks = [.. owns.Select(own => Path.Combine(own, "disk"))];
        uint?[] ids = [.. disks.Select(IdOf)];
        if (homes is [var one, var other, ..])
            throw new StartupException($"{Parent(one)} and {Parent(other)} are two stores; give each its own 's3d server'");
        if (homes is [var home])
        {
            string path = Path.Combine(home, StoreNote.FileName);
            StoreNote note = StoreNote.Parse(File.ReadAllText(path), path);
            return new StoreFolders(home, InOrder(disks, ids, note), note);
        }

        string fresh = owns[Math.Max(0, Array.IndexOf(ids, null))];
        return new StoreFolders(fresh, disks, null) { LacksMetadata = ids.Any(id => id is not null) };
    }

    // An empty folder takes the place of a lost disk.
    private static string[] InOrder(string[] disks, uint?[] ids, StoreNote note)
    {
        if (disks.Length != note.Disks)
        {
            throw new StartupException(
                $"this store was made on {Count(note.Disks)}, and the command names {Count(disks.Length)}; "
                + "name the same ones again" + (note.Disks > 1 ? ", with an empty folder for a lost disk" : ""));
        }

        if (Array.FindIndex(
            ids, id => id > note.Disks || (id is not null && ids.Count(same => same == id) > 1)) is >= 0 and int wrong)
            throw new StartupException(
                $"{Parent(Parent(disks[wrong]))} is a copy, or a disk of another store; name the right folder");
        var empty = new Queue<string>(disks.Where((_, at) => ids[at] is null));
        return [.. Enumerable.Range(1, note.Disks)
            .Select(id => Array.IndexOf(ids, (uint)id) is >= 0 and int at ? disks[at] : empty.Dequeue())];

        static string Count(int folders) => folders == 1 ? "one folder" : $"{folders} folders";
    }

    // The node itself reports a disk that it cannot read, and goes on without it.
    private static uint? IdOf(string disk)
    {
        try
        {
            return IdentityFile.TryRead(new FileDisk(), disk)?.Number;
        }
        catch (Exception error) when (error is IOException or IdentityException)
        {
            return null;
        }
    }

    /// <summary>Empty folders with the name of a bucket. Scripts make them, because MinIO takes them for buckets.</summary>
    public static string[] BucketsIn(string folder) => !Directory.Exists(folder) ? [] :
    [
        .. Directory.EnumerateDirectories(folder).Select(path => Path.GetFileName(path))
            .Where(name => ResourceName.IsValidBucket(name) && IsEmptyFolder(Path.Combine(folder, name))),
    ];

    private static void RequireUsable(string folder)
    {
        if (File.Exists(folder))
            throw new StartupException($"{folder} is a file; name a folder for the data");
        if (!Directory.Exists(folder))
            return;
        try
        {
            string[] entries = [.. Directory.EnumerateFileSystemEntries(folder).Select(entry => Path.GetFileName(entry))];
            if (entries.Contains(Own))
                _ = Directory.GetFileSystemEntries(Path.Combine(folder, Own));
            else
                RequireUnused(folder, [.. entries.Except(BucketsIn(folder)).Order(StringComparer.Ordinal)]);
        }
        catch (UnauthorizedAccessException)
        {
            throw NoRights(folder);
        }
    }

    /// <summary>The error for a folder of another user.</summary>
    public static StartupException NoRights(string folder) => new(
        $"user {UserId()} may not use {folder}; run 'chown -R {UserId()} {folder}' as root, "
        + "or run s3d as the owner of the folder (in a container: the image with the tag 'root')");

    private static void RequireUnused(string folder, string[] entries)
    {
        if (entries.Contains(".minio.sys"))
        {
            throw new StartupException(
                $"{folder} has the data of MinIO, which s3d cannot read and has not touched; start s3d on an empty folder, "
                + "and copy from the running MinIO with 's3d admin import minio' and 'mc mirror' (docs/moving-from-minio.md)");
        }

        if (Array.Find(entries, name => name != "lost+found" && name[0] != '.') is { } foreign)
            throw new StartupException(
                $"{folder} has {foreign}, which is not of this store, so nothing was changed; name an empty folder");
    }

    private static bool IsEmptyFolder(string path)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(path).All(entry => Path.GetFileName(entry) is ".gitkeep" or ".keep");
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
