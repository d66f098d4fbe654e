using Predastore.Actors.Backups;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Shards.Transport;

namespace Predastore.Host.Restores;

/// <summary>
/// The directories of the stopped node that a restore writes to, and the checks that keep it from destroying data. Creating one
/// changes nothing. It throws <see cref="StartupException"/> if the node is running, or has metadata that the operator has not
/// agreed to replace.
/// </summary>
internal sealed class RestoreTarget(uint node, bool replaces) : IDisposable
{
    public const string ReplaceFlag = "--replace-metadata";

    private readonly Dictionary<uint, string> _indexes = [], _disks = [];
    private string? _nodeFolder;

    public uint Node { get; } = node;

    /// <summary>The only node that gets the metadata. Two such nodes would start two separate Raft groups.</summary>
    public uint Founder { get; init; } = node;

    /// <summary>Null unless it is a single server.</summary>
    public (SingleStore Found, StoreNote Note)? Server { get; init; }

    /// <summary>Null unless it is a node of a cluster.</summary>
    public IRestoredMember? Member { get; init; }

    /// <summary>Metadata directories on drives that the replica has left.</summary>
    public IReadOnlyList<string> FormerReplicas { get; init; } = [];

    /// <summary>Null for a node without a replica.</summary>
    public string? MetadataDirectory { get; private set; }

    /// <summary>The configured directory of each disk id.</summary>
    public IReadOnlyDictionary<uint, string> Disks => _disks;

    /// <summary>Null if only a metadata directory is named.</summary>
    public ClusterMap? Cluster { get; private set; }

    /// <summary>The directories of <c>s3d server</c> as the operator wrote them; null for its usual command.</summary>
    public string? ServerLine { get; init; }

    /// <summary>The key files that the operator has named, as absolute paths.</summary>
    public IReadOnlyList<string> SavedKeys { get; init; } = [];

    /// <summary>Where <c>s3d server</c> has its master key by default; null for other targets.</summary>
    public string? KeyFile => Server is null && Member is not ServerMember
        ? null
        : new StoreKeys(Path.GetDirectoryName(_nodeFolder)!).MasterFile;

    /// <summary>Null if no key is named, and the directories of a server have none.</summary>
    public MasterKeys? Masters { get; private set; }

    /// <summary>The directories that hold the replica, a mirror of it, or a quarantined one.</summary>
    public IEnumerable<string> Replicas => _disks.Values.Select(MirrorSettings.CopyOn).Prepend(MetadataDirectory)
        .OfType<string>().Concat(FormerReplicas).Where(HoldsReplica);

    /// <summary>The replicas and mirrors that were set aside, also with a whole node directory when the metadata moved.</summary>
    public IEnumerable<string> SetAside => _disks.Values.Prepend(_nodeFolder).Select(Path.GetDirectoryName).OfType<string>()
        .Distinct().SelectMany(own => SetAsideIn(own, $"{StorePaths.NodeName(Node)}."))
        .Select(moved => Path.Combine(moved, StorePaths.DbName))
        .Concat(Directories.Concat(FormerReplicas).Concat(_disks.Values.Select(MirrorSettings.CopyOn))
            .SelectMany(directory => SetAsideIn(directory, "*"))).Where(HoldsReplica);

    /// <summary>True if it has neither metadata nor a disk.</summary>
    public bool IsEmpty => !Replicas.Any() && !_disks.Values.Any(disk => File.Exists(Path.Combine(disk, IdentityFile.Name)));

    public IEnumerable<string> Directories => _disks.Values.Prepend(MetadataDirectory).OfType<string>();

    public MetadataSwap Swap => new(MetadataDirectory, _disks.Values);

    public static RestoreTarget OfDirectory(string directory, uint node, bool replace)
    {
        var target = new RestoreTarget(node, replace) { MetadataDirectory = directory };
        target.RequireReplaceable();
        return target;
    }

    /// <summary>Takes the directories of the node from a map.</summary>
    public RestoreTarget Load(ClusterMap map, string nodeFolder, Func<MasterKeys?> loadKeys)
    {
        foreach (DiskPath disk in map.DisksOf(Node, nodeFolder))
        {
            _disks[disk.Id] = disk.Folder;
            if (disk.IndexFolder is { } index)
                _indexes[disk.Id] = index;
        }

        (Cluster, _nodeFolder) = (map, nodeFolder);
        MetadataDirectory = map.DbOf(Node) is { } own ? Path.GetFullPath(own.Path, nodeFolder) : null;
        DirectoryAliases.Refuse(Directories);
        RequireReplaceable();
        Masters = loadKeys();
        return this;
    }

    /// <summary>Lets a node without a replica get the metadata, because it may have the last copy.</summary>
    public void AllowNewReplica() => MetadataDirectory ??= Path.Combine(_nodeFolder!, StorePaths.DbName);

    /// <summary>True if the other hosts give up their replicas by themselves, once they hear of this restore.</summary>
    public bool OthersFollow(BackupRows rows, bool isCurrent)
        => rows.FeatureLevel() >= Feature.Recoveries && Member?.StateFor(rows, isCurrent) is { Definition.Members.Count: > 1 };

    /// <summary>The reports of the running nodes. If this is a copy, its original may be one of them.</summary>
    public async Task<NodeReport[]> AskOthersAsync(TimeProvider time, CancellationToken cancel)
    {
        if (Member is null || Cluster!.Nodes.Count == 1)
            return [];
        using ClusterTrust trust = Member.LoadTrust(time);
        return await OfflineReports.AskAsync(trust, Cluster.Addresses().Peers.Values, cancel);
    }

    public MasterKeys RequireMasters() => Masters ?? throw new StartupException(
        $"no master key; give --encryption-key-file FILE or set {NodeSetting.KeyFileVariable}");

    /// <summary>Refuses metadata that does not fit these directories, and identifies the disks in them.</summary>
    public List<FoundDisk> Check(RestoreInput input, BackupRows rows)
    {
        if (Cluster is null)
            return [];
        List<StorageRow> storages = rows.Storages();
        if (Server is not null && storages.Exists(disk => disk.Node != Node))
            throw Usage("this is a backup of several nodes; restore each with 's3d recover' and --node, and any cluster file");
        if (input.Founder == Node && Cluster.DbOf(Node) is null && !OthersFollow(rows, input.IsCurrent))
        {
            throw Usage($"node {Node} has no replica, and gets none below feature level {Feature.Recoveries}; bring the "
                + "directory of its copy to a node that has one, and give it to 's3d restore from-disks' with --copy");
        }

        if (Server is ({ } server, _))
            FitDisks(storages, isNew: server.Note is null);

        // The other nodes may be healthy, and then this one needs no restore.
        if (Server is null && !input.IsCurrent && !replaces && _disks.Values.FirstOrDefault(IsUsed) is { } used)
            throw NotEmpty(used);
        List<FoundDisk> disks = FoundDisk.Identify(new FileDisk(), _disks, rows);
        bool areDisksEmpty = disks.TrueForAll(disk => disk.Identity is null);
        if (areDisksEmpty && input is { Data: null, IsCurrent: false } && !replaces)
            throw Usage("this backup has only metadata, so it cannot fill disks; use it on a host that has its disks");

        // Shards that are written from the backup must be encrypted. Without the key, existing ones are just not verified.
        MasterKeys? masters = areDisksEmpty && input.Data is not null ? RequireMasters() : Masters;
        if (masters is not null
            && rows.MasterKeys().Except(masters.All.Select(key => MasterKey.NameOf(key.Id))).FirstOrDefault() is { } missing)
            throw Usage($"this restore needs the master key {missing}; add its file with --encryption-key-file");
        return disks.ConvertAll(disk => disk with { IndexDirectory = _indexes.GetValueOrDefault(disk.StorageId) });

        // Segments without an identity are what an interrupted restore leaves.
        static bool IsUsed(string directory) => MetadataSwap.ContentOf(directory) is [_, ..] names
            && (names.Contains(IdentityFile.Name) || !names.Contains(SegmentStore.SegmentsFolder));
    }

    /// <summary>
    /// Locks the directories and checks them again, because a node may have run while the restore waited for confirmation.
    /// </summary>
    public void Lock(FolderLocks locks)
    {
        RequireReplaceable();
        locks.Take(Node, Directories);
    }

    /// <summary>Writes what the node needs beside its disks and metadata. The voter is null if it got no metadata.</summary>
    public void Finish(BackupRows rows, bool isCurrent, ReplicaId? voter, DateTimeOffset now)
    {
        MemberState? state = Member?.StateFor(rows, isCurrent);
        if (state is not null && voter is { } first)
        {
            long timeMs = Math.Max(now.ToUnixTimeMilliseconds(), (state.Definition.Recovery?.TimeMs ?? 0) + 1);
            var recovery = new RecoveryMark(timeMs, Node, first.Incarnation);
            if (OthersFollow(rows, isCurrent))
                state = state with { Definition = recovery.AddTo(state.Definition), NeedsScrub = true };
            state = state with { FollowedRecovery = state.Definition.Recovery };
        }

        Member?.Save(state);
        if (Server is var (found, note) && !File.Exists(found.NoteFile))
            (found.StoredNote ?? note with { Region = rows.Region() }).Write(found.NoteFile);
    }

    public void Dispose() => Masters?.Dispose();

    private static string[] SetAsideIn(string directory, string start) => DiskQueue.Of(directory)
        .AnswerOr([], () => Directory.GetDirectories(directory, $"{start}{MirrorSettings.SetAsidePrefix}*"));

    private static bool HoldsReplica(string directory)
        => DiskQueue.Of(directory).AnswerOr(false, () => ReplicaRemains.IsAt(new FileDisk(), directory));

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private static StartupException NotEmpty(string directory) => Usage(
        $"{directory} is not empty, and a restore overwrites nothing; if the node's metadata is lost, damaged or outdated, "
        + $"add {ReplaceFlag}, which sets it aside and keeps all object data");

    // A server may have removed disks before the backup, and added some since.
    private void FitDisks(List<StorageRow> storages, bool isNew)
    {
        uint[] ids = [.. storages.Where(disk => disk.State != StorageState.StorageRemoved).Select(disk => disk.Id)];
        if (ids.All(_disks.ContainsKey) && (!isNew || storages.Count == _disks.Count))
            return;
        if (ids.Length != _disks.Count)
            throw Usage($"the server of this backup had {ids.Length} disks; specify that many directories");
        foreach ((uint given, uint id) in _disks.Keys.Except(ids).Zip(ids.Except(_disks.Keys)).ToArray())
        {
            _disks[id] = _disks[given];
            _disks.Remove(given);
        }
    }

    private void RequireReplaceable()
    {
        if (!replaces && Swap.Occupied.FirstOrDefault() is { } occupied)
        {
            throw Server is null ? NotEmpty(occupied) : Usage(
                "these directories already hold metadata, and a restore overwrites nothing; if that metadata is damaged "
                + $"or outdated, add {ReplaceFlag}, which sets it aside and keeps all object data");
        }

        // A mistyped --out must not move unrelated files.
        if (Cluster is null && MetadataSwap.ContentOf(MetadataDirectory!) is [_, ..] names
            && !Array.Exists(names, name => name is "journal" or "state" or "cluster" or "bootstrap"))
            throw Usage($"{MetadataDirectory} is neither empty nor a metadata directory; choose another --out");
        foreach (string directory in Directories)
            FolderLocks.RequireFree(directory);
    }
}
