using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Shards.Disk;
using static System.IO.Path;

namespace Predastore.Host.Deployment.Directories;

/// <summary>What a start finds in one directory of the command line. All decisions about directories use only this.</summary>
internal sealed record FoundDirectory(string Path)
{
    // Long enough for a drive that has to spin up. While none has responded, the whole machine may be busy.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20), FirstPatience = TimeSpan.FromSeconds(60);

    /// <summary>Why its drive cannot be read or written. A full one has not failed.</summary>
    public string? Failure { get; init; }

    /// <summary>True if its drive does not respond, so that nothing may touch it.</summary>
    public bool Hangs { get; init; }

    /// <summary>Why it cannot hold a store: it is a file, has other files, or belongs to another user.</summary>
    public string? Refusal { get; init; }

    public bool Exists { get; init; }

    public bool ParentExists { get; init; }

    /// <summary>Null on systems without a mount table.</summary>
    public FolderPlace? Place { get; init; }

    /// <summary>Equal for two paths to one directory; null if that is not known.</summary>
    public DirectoryIdentity? Identity { get; init; }

    /// <inheritdoc cref="MountTable.MissingMountOf"/>
    public string? MissingMount { get; init; }

    /// <summary>True if it has the file <see cref="MountRules.OverrideFile"/>.</summary>
    public bool AllowsUnmounted { get; init; }

    /// <summary>The ID of the data disk that it holds.</summary>
    public uint? Disk { get; init; }

    /// <summary>The cluster of that disk.</summary>
    public Guid? Cluster { get; init; }

    /// <summary>Null if the member file is missing or damaged.</summary>
    public MemberState? State { get; init; }

    /// <summary>Null if the note and its spare are missing or damaged.</summary>
    public StoreNote? Note { get; init; }

    /// <summary>True if the note is from the spare, which has a checksum.</summary>
    public bool IsNoteChecked { get; init; }

    /// <summary>The names in its <c>_predastore</c>.</summary>
    public IReadOnlyList<string> Entries { get; init; } = [];

    /// <summary>True if a node directory in it has a replica that has joined a cluster.</summary>
    public bool HasReplica { get; init; }

    /// <summary>True if its disk has a mirror of a replica, or the stamp that names the mirrors.</summary>
    public bool HasMirrorStamp { get; init; }

    /// <summary>True if its disk has a mirror of a replica.</summary>
    public bool HasMirror { get; init; }

    /// <summary>True if it says which store it belongs to.</summary>
    public bool IsClaimed => Disk is not null || State is not null || Note is not null;

    public bool Works => (Failure ?? Refusal) is null;

    /// <summary>Reads all directories at once, and changes nothing.</summary>
    /// <param name="paths">The directories.</param>
    /// <param name="probes">True to test that they can be written and read.</param>
    /// <param name="require">Throws the <see cref="Refusal"/> of a directory.</param>
    public static FoundDirectory[] ReadAll(IReadOnlyList<string> paths, bool probes, Action<string> require)
    {
        Task<FoundDirectory>[] reads = [.. paths.Select(path => DiskQueue.Of(path).Call(() => Read(path, probes, require)))];
        Task.WaitAny([.. reads], FirstPatience);
        Task.WaitAny([Task.WhenAll(reads)], Patience);
        return
        [
            .. paths.Zip(reads, (path, read) => read.IsCompleted
                ? read.GetAwaiter().GetResult()
                : new FoundDirectory(path) { Hangs = true, Failure = $"{path} does not respond; check its drive" }),
        ];
    }

    public bool HasNode(uint node) => Entries.Contains(StorePaths.NodeName(node));

    private static FoundDirectory Read(string path, bool probes, Action<string> require)
    {
        var found = new FoundDirectory(path);
        string own = StorePaths.OwnOf(path);
        try
        {
            // This looks into the directory, which starts an automatic mount.
            require(path);
            var mounts = MountTable.Read();
            found = found with
            {
                Exists = Directory.Exists(path),
                ParentExists = Directory.Exists(GetDirectoryName(path)),
                Place = mounts.PlaceOf(path),
                Identity = DirectoryIdentity.Of(path),
                MissingMount = mounts.MissingMountOf(path),
                AllowsUnmounted = File.Exists(Combine(path, MountRules.OverrideFile)),
            };
            if (!IsPresent(own))
                return found;
            found = found.WithContent(own);
            if (probes)
                ProbeWrite(own);
            return found;
        }
        catch (Exception error) when (error is StartupException or UnauthorizedAccessException)
        {
            return found with { Refusal = (error as StartupException ?? StoreFolders.NoRights(path)).Message };
        }
        catch (IOException error)
        {
            return found with { Failure = $"cannot write to {path}: {error.Message}; check its drive" };
        }
    }

    // Directory.Exists would take a dead drive for an empty one.
    private static bool IsPresent(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return true;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }

    private static void ProbeWrite(string own)
    {
        var disk = new FileDisk();
        string probe = Combine(own, $".probe-{Guid.NewGuid():N}");
        try
        {
            using IDiskFile file = disk.Open(probe, DiskOpenMode.CreateNew);
            disk.DeleteFile(probe);
            DiskProbe.Write(file, probe, readsBack: true);
        }
        catch (IOException error) when (error is DiskFullException or { InnerException: UnauthorizedAccessException })
        {
            // The drive has responded.
        }
    }

    private FoundDirectory WithContent(string own)
    {
        string disk = StorePaths.DiskOf(Path), note = Combine(own, StoreNote.FileName);
        (DiskIdentity? identity, byte[]? spare) = (StoreFolders.IdentityOf(disk), StoreFiles.ReadSpare(note));
        IReadOnlyList<string> entries = new FileDisk().List(own);
        return this with
        {
            Disk = identity?.Number,
            Cluster = identity?.ClusterId,
            State = MemberDirectories.StateIn(Path),
            Note = StoreNote.TryDecode(spare ?? StoreFiles.Read(note)),
            IsNoteChecked = spare is not null,
            Entries = entries,
            HasReplica = entries.Any(name => !name.Contains('.', StringComparison.Ordinal)
                && HasIdentity(Combine(own, name, StorePaths.DbName))),
            HasMirrorStamp = MirrorSettings.IsOn([disk]),
            HasMirror = HasIdentity(MirrorSettings.CopyOn(disk)),
        };

        static bool HasIdentity(string replica) => File.Exists(Combine(replica, IdentityFile.Name));
    }
}
