using System.Security.Cryptography;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Shards.Disk;
using static Predastore.Host.Deployment.Directories.StorePaths;

namespace Predastore.Host.Deployment.Directories;

/// <summary>Reads and writes the member files in the directories of one host.</summary>
internal sealed class MemberDirectories(IReadOnlyList<string> directories)
{
    private const int EnrollmentBytes = 32;

    private readonly FileUpkeep _upkeep = new(
        directories.Select(OwnOf), directories.Select(MemberFileOf).Concat(directories.Select(ClusterFileOf)));

    private Guid? _cluster;

    /// <summary>The cluster whose data a directory holds; null if none holds any.</summary>
    public Guid? DataOf => directories.Select(OwnOf).Select(StoreFolders.ClusterOf).FirstOrDefault(id => id is not null);

    private string EnrollmentFile => Path.Combine(OwnOf(directories[0]), "enrollment");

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
    /// Updates the directories that have this node's member file, one of its disks, or its metadata. The node reports a disk
    /// that fails.
    /// </summary>
    public void Update(MemberState state, ClusterAuthority authority) => _upkeep.Run((state, authority), () =>
    {
        byte[] clusterFile = GeneratedClusterFile.TextOf(state, authority);
        _cluster ??= DataOf;
        foreach (string directory in directories.Where(one => IsOwn(one, state)))
        {
            StoreFiles.Try(() =>
            {
                StoreFiles.Write(MemberFileOf(directory), state.Encode());
                StoreFiles.Write(ClusterFileOf(directory), clusterFile);
            });
        }
    });

    /// <summary>Reads the enrollment ID, or stores a new one.</summary>
    public byte[] Enroll()
    {
        if (StoreFiles.Read(EnrollmentFile) is { Length: EnrollmentBytes } known)
            return known;
        byte[] id = RandomNumberGenerator.GetBytes(EnrollmentBytes);
        new FileDisk().CreateDurableDirectory(directories[0]);
        PrivateFile.CreateFolder(OwnOf(directories[0]));
        new FileDisk().SyncDirectory(directories[0]);
        PrivateFile.Replace(EnrollmentFile, id);
        return id;
    }

    /// <summary>Undoes <see cref="Enroll"/>, unless the host has written anything else since.</summary>
    public void Unenroll()
    {
        if (Directory.GetFileSystemEntries(OwnOf(directories[0])) is not [var only] || only != EnrollmentFile)
            return;
        File.Delete(only);
        Directory.Delete(OwnOf(directories[0]));
    }

    public static MemberState? StateIn(string directory) => MemberState.TryDecode(StoreFiles.Read(MemberFileOf(directory)));

    // Another drive may have been mounted since the start, or none.
    private bool IsOwn(string directory, MemberState state)
    {
        MemberState? found = StateIn(directory);
        if ((found?.Node, found?.Definition.Id) == (state.Node, state.Definition.Id))
            return true;
        if (found is { Definition.IsAlone: false } || state.Definition.Find(state.Node) is not { } member)
            return false;
        return StoreFolders.IdentityOf(DiskOf(directory)) is { } disk
            ? disk.ClusterId == _cluster && member.Disks.Contains(disk.Number)
            : found is null && directory == member.Location.Home && Directory.Exists(NodeOf(directory, state.Node));
    }

    private void RequireOneOwner(Func<string, object?> ownerOf)
    {
        if (directories.Where(one => ownerOf(one) is not null).DistinctBy(ownerOf).ToArray() is [var first, var second, ..])
            throw new StartupException($"{first} and {second} belong to different nodes; mount this host's own disks");
    }
}
