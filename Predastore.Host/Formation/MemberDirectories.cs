using System.Security.Cryptography;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Standalone;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Formation;

/// <summary>
/// The data directories of a cluster member. They have the layout of <see cref="StoreFolders"/>, and these files:
/// <code>
/// DIR/_predastore/enrollment    a random ID, until the host is admitted
/// DIR/_predastore/member        the MemberState
/// DIR/_predastore/cluster.toml  the same as a cluster file, for backups and restores
/// </code>
/// </summary>
internal sealed class MemberDirectories(IReadOnlyList<string> directories)
{
    private const int EnrollmentBytes = 32;

    private Guid? _cluster;

    /// <summary>True if a directory has a member file, intact or not.</summary>
    public bool HasMemberFile => directories.Select(MemberFileOf).Any(File.Exists);

    /// <summary>The cluster whose data a directory holds; null if none holds any.</summary>
    public Guid? DataOf => directories.Select(OwnOf).Select(StoreFolders.ClusterOf).FirstOrDefault(id => id is not null);

    private string EnrollmentFile => Path.Combine(OwnOf(directories[0]), "enrollment");

    public static string OwnOf(string directory) => Path.Combine(directory, NodeOptions.StoreFolder);

    public static string DiskOf(string directory) => Path.Combine(OwnOf(directory), "disk");

    public static string DirectoryOfDisk(string disk) => Path.GetDirectoryName(Path.GetDirectoryName(disk))!;

    public static string NodeOf(string directory, uint node) => Path.Combine(OwnOf(directory), $"node-{node}");

    public static string ClusterFileOf(string directory) => Path.Combine(OwnOf(directory), "cluster.toml");

    /// <summary>The newest intact member file; null if there is none.</summary>
    /// <exception cref="StartupException">The directories belong to different nodes.</exception>
    public MemberState? Read()
    {
        RequireOneOwner(directory => StateIn(directory) is { } state ? (state.Node, state.Definition.Id) : null);
        RequireOneOwner(directory => StoreFolders.ClusterOf(OwnOf(directory)));
        return directories.Select(StateIn).MaxBy(state => state?.Serial);
    }

    /// <summary>Writes the first member file. A crash leaves either no member or a complete one.</summary>
    public void Create(MemberState state)
    {
        foreach (string directory in directories)
        {
            PrivateFile.CreateFolder(OwnOf(directory));
            new FileDisk().SyncDirectory(directory);
            PrivateFile.Replace(MemberFileOf(directory), state.Encode());
        }

        File.Delete(EnrollmentFile);
    }

    /// <summary>
    /// Updates the directories that have this node's member file or one of its disks. The node reports a disk that fails.
    /// </summary>
    public void Update(MemberState state, byte[] clusterFile)
    {
        ILookup<bool?, string> byOwner = directories.ToLookup(one => StateIn(one) is { } found
            ? (found.Node, found.Definition.Id) == (state.Node, state.Definition.Id)
            : (bool?)null);
        Guid? cluster = _cluster ??= new MemberDirectories([.. byOwner[true]]).DataOf;
        IEnumerable<string> lacking = byOwner[null].Where(one => StoreFolders.IdentityOf(DiskOf(one)) is { } disk
            && disk.ClusterId == cluster && state.Definition.Find(state.Node)?.Disks.Contains(disk.Number) == true);
        foreach (string directory in byOwner[true].Concat(lacking))
        {
            StoreFiles.Try(() =>
            {
                StoreFiles.Write(MemberFileOf(directory), state.Encode());
                StoreFiles.Write(ClusterFileOf(directory), clusterFile);
            });
        }
    }

    /// <summary>Reads the enrollment ID, or stores a new one.</summary>
    /// <exception cref="StartupException">A disk is not mounted.</exception>
    public byte[] Enroll()
    {
        RequireMounted(directories);
        if (StoreFiles.Read(EnrollmentFile) is { Length: EnrollmentBytes } known)
            return known;
        byte[] id = RandomNumberGenerator.GetBytes(EnrollmentBytes);
        new FileDisk().CreateDurableDirectory(directories[0]);
        PrivateFile.CreateFolder(OwnOf(directories[0]));
        new FileDisk().SyncDirectory(directories[0]);
        PrivateFile.Replace(EnrollmentFile, id);
        return id;
    }

    /// <summary>The directory that holds the node directory, or that gets it if the old one is lost.</summary>
    public string HomeOf(MemberState state)
    {
        string[] homes = [.. directories.Where(directory => Directory.Exists(NodeOf(directory, state.Node)))];
        if (homes.Length > 0)
            return homes.MaxBy(home => (home == state.ConfirmedHome, home == state.Definition.Find(state.Node)?.Location.Home))!;
        RequireMounted(directories.Where(directory => directory == state.ConfirmedHome));

        // A sole replica is refilled from its mirrors. Any other one goes to a disk that is surely mounted.
        return MirrorSettings.IsOn(directories.Select(DiskOf))
            ? directories.OrderBy(one => Directory.Exists(MirrorSettings.CopyOn(DiskOf(one)))).ThenBy(IsUsed).First()
            : directories.MaxBy(IsUsed)!;

        static bool IsUsed(string directory) => StoreFolders.HasDisk(OwnOf(directory));
    }

    /// <summary>The directory of each disk. An empty directory takes the place of a lost disk.</summary>
    /// <exception cref="StartupException">The number of directories is wrong.</exception>
    public Dictionary<uint, string> Assign(ClusterMember member)
    {
        ILookup<uint?, string> byId = directories.ToLookup(directory => StoreFolders.IdentityOf(DiskOf(directory))?.Number);
        var empty = new Queue<string>(byId[null]);
        if (member.Disks.Count(id => !byId.Contains(id)) != empty.Count)
        {
            throw new StartupException(
                $"this host has {member.Disks.Count} {Plural.Word(member.Disks.Count, "disk")} in the cluster; specify the same "
                + "directories as before, with an empty one for a lost disk. To add space, join another host");
        }

        if (member.Disks.Select(id => byId[id].ToArray()).FirstOrDefault(same => same.Length > 1) is { } copies)
            throw new StartupException($"{copies[0]} and {copies[1]} are copies of one disk; specify only the current one");
        return member.Disks.ToDictionary(id => id, id => byId[id].FirstOrDefault() ?? empty.Dequeue());
    }

    private static void RequireMounted(IEnumerable<string> needed)
    {
        if (needed.Select(MountTable.Read().MissingMountOf).FirstOrDefault(point => point is not null) is { } missing)
            throw new StartupException(
                $"/etc/fstab names a file system for {missing} that is not mounted; mount it, or a new disk");
    }

    private static MemberState? StateIn(string directory) => MemberState.TryDecode(StoreFiles.Read(MemberFileOf(directory)));

    private void RequireOneOwner(Func<string, object?> ownerOf)
    {
        if (directories.Where(one => ownerOf(one) is not null).DistinctBy(ownerOf).ToArray() is [var first, var second, ..])
            throw new StartupException($"{first} and {second} belong to different nodes; mount this host's own disks");
    }

    private static string MemberFileOf(string directory) => Path.Combine(OwnOf(directory), StoreFolders.MemberFileName);
}
