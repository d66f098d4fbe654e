using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Formation;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Restores;

/// <summary>
/// The directories of the stopped node that a restore writes to, and the checks that keep it from destroying data. Creating one
/// changes nothing. It throws <see cref="StartupException"/> if the node is running, or has metadata that the operator has not
/// agreed to replace.
/// </summary>
internal sealed class RestoreTarget : IDisposable
{
    public const string ReplaceFlag = "--replace-metadata";

    private readonly Dictionary<uint, string> _indexes = [], _disks = [];
    private (SingleStore Found, StoreNote Note)? _server;
    private Action? _restoreMembership;
    private bool _replaces;

    private RestoreTarget(uint node) => (Node, Founder) = (node, node);

    public uint Node { get; }

    /// <summary>The only node that gets the metadata. Two such nodes would start two separate Raft groups.</summary>
    public uint Founder { get; private set; }

    /// <summary>Null for a node without a replica.</summary>
    public string? MetadataDirectory { get; private set; }

    /// <summary>The configured directory of each disk id.</summary>
    public IReadOnlyDictionary<uint, string> Disks => _disks;

    /// <summary>Null if only a metadata directory is named.</summary>
    public ClusterFile? Cluster { get; private set; }

    /// <summary>The directories and keys of <c>s3d server</c> as the operator wrote them; null for other targets.</summary>
    public string? ServerLine { get; private set; }

    /// <summary>Null if no key is named, and the directories of a server have none.</summary>
    public MasterKeys? Masters { get; private set; }

    /// <summary>The command that restores a backup to this kind of target, quoted for a message.</summary>
    public string BackupCommand => ServerLine is null ? "'s3d restore node'" : "'s3d restore server'";

    public IEnumerable<string> Directories => _disks.Values.Prepend(MetadataDirectory).OfType<string>();

    public MetadataSwap Swap => new(MetadataDirectory, _disks.Values);

    public static RestoreTarget OfDirectory(string directory, uint node, bool replace)
    {
        var target = new RestoreTarget(node) { MetadataDirectory = directory, _replaces = replace };
        target.RequireReplaceable();
        return target;
    }

    public static RestoreTarget OfNode(
        ClusterFile file, uint node, NodeFlags flags, Func<string, string?> environment, bool replace)
    {
        if (!file.Nodes.Contains(node))
            throw Usage($"{file.Source} does not have node {node}; --node must be one of {string.Join(", ", file.Nodes)}");
        Action? membership = RestoredMember.PrepareRestore(file, node);
        return new RestoreTarget(node) { _replaces = replace, _restoreMembership = membership }.Load(file, flags, environment);
    }

    public static RestoreTarget OfServer(string[] words, NodeFlags flags, Func<string, string?> environment, bool replace)
    {
        var found = SingleStore.Look(ServerWords.Folders(words));
        StoreNote note = found.Note ?? StoreNote.For(found.Disks.Count, null);
        if (!NamesKey(flags, environment))
            new RedundantKeys(found.All, []).Repair();
        string line = string.Join(' ', words.Concat(flags.EncryptionKeyFiles.Select(file => $"--encryption-key-file {file}")));
        RestoreTarget target = new RestoreTarget(1) { _replaces = replace, _server = (found, note), ServerLine = line }
            .Load(found.ToCluster(note), flags with { BasePath = found.Home }, environment);
        target.Masters ??= OwnKeys(found);
        return target;
    }

    public MasterKeys RequireMasters() => Masters ?? throw new StartupException(
        $"no master key; give --encryption-key-file FILE or set {NodeOptionsResolver.KeyFileVariable}");

    /// <summary>Refuses metadata that does not fit these directories, and identifies the disks in them.</summary>
    public List<FoundDisk> Check(RestoreInput input, BackupRows rows)
    {
        if (Cluster is null)
            return [];
        List<StorageRow> storages = rows.Storages();
        if (_server is not null && storages.Exists(disk => disk.Node != Node))
            throw Usage("this is a backup of several nodes; restore each with 's3d restore node'");
        if (_server is ({ } server, _))
            FitDisks(storages, isNew: server.Note is null);

        // The other nodes may be healthy, and then this one needs no restore.
        if (_server is null && !input.IsCurrent && !_replaces && _disks.Values.FirstOrDefault(IsUsed) is { } used)
            throw NotEmpty(used);
        List<FoundDisk> disks = FoundDisk.Identify(new FileDisk(), _disks, rows);
        bool areDisksEmpty = disks.TrueForAll(disk => disk.Identity is null);
        if (areDisksEmpty && input is { Data: null, IsCurrent: false } && !_replaces)
            throw Usage("this backup has only metadata, so it cannot fill disks; use 's3d restore metadata', or another backup");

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

    /// <summary>Writes what <c>s3d server</c> needs beside its disks and metadata.</summary>
    public void Finish(BackupRows rows)
    {
        _restoreMembership?.Invoke();
        if (_server is var (found, note) && !File.Exists(found.NoteFile))
            (note with { Region = rows.Region() }).Write(found.NoteFile);
    }

    public void Dispose() => Masters?.Dispose();

    private static bool NamesKey(NodeFlags flags, Func<string, string?> environment)
        => flags.EncryptionKeyFiles.Count > 0 || environment(NodeOptionsResolver.KeyFileVariable) is { Length: > 0 };

    // The copy of the key in one directory may be damaged, or older than the others.
    private static MasterKeys? OwnKeys(SingleStore found)
    {
        List<MasterKey> all = [];
        foreach (string home in found.All)
        {
            try
            {
                all.AddRange(MasterKeyFile.ReadAll(new StoreKeys(home).MasterFile));
            }
            catch (Exception error) when (error is MasterKeyException or IOException)
            {
                // Check reports a key that is missing.
            }
        }

        MasterKey[] distinct = [.. all.DistinctBy(key => key.Id).Take(MasterKeys.KeysMax)];
        foreach (MasterKey spare in all.Except(distinct))
            spare.Dispose();
        return distinct.Length == 0 ? null : new MasterKeys(distinct);
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private static StartupException NotEmpty(string directory) => Usage(
        $"{directory} is not empty, and a restore overwrites nothing; if the node's metadata is lost, damaged or outdated, "
        + $"add {ReplaceFlag}, which sets it aside and keeps all object data");

    private RestoreTarget Load(ClusterFile file, NodeFlags flags, Func<string, string?> environment)
    {
        string directory = NodeOptionsResolver.FolderOf(file, flags, Node);
        foreach (StorageEntry storage in file.StoragesOf(Node))
        {
            _disks[storage.Id] = Path.GetFullPath(storage.Path, directory);
            if (storage.IndexPath is { } index)
                _indexes[storage.Id] = Path.GetFullPath(index, directory);
        }

        (Cluster, Founder) = (file, file.Dbs.Min(db => db.Node));
        MetadataDirectory = file.DbOf(Node) is { } own ? Path.GetFullPath(own.Path, directory) : null;
        RequireReplaceable();
        Masters = NamesKey(flags, environment) ? MasterKeys.Load(NodeOptionsResolver.MasterKeyFiles(flags, environment)) : null;
        return this;
    }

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
        if (!_replaces && Swap.Occupied.FirstOrDefault() is { } occupied)
        {
            throw _server is null ? NotEmpty(occupied) : Usage(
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
