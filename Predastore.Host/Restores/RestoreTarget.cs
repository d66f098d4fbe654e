using Predastore.Actors.Backups;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Host.Restores;

/// <summary>
/// The directories of the stopped node that a restore writes to. Making one changes nothing. It throws
/// <see cref="StartupException"/> if the node runs, or has metadata that the operator has not agreed to replace.
/// </summary>
internal sealed class RestoreTarget : IDisposable
{
    public const string ReplaceFlag = "--replace-metadata";

    private readonly Dictionary<uint, string> _indexes = [], _disks = [];
    private (StoreFolders Found, StoreNote Note)? _server;
    private bool _replaces;

    private RestoreTarget(uint node) => (Node, Founder) = (node, node);

    public uint Node { get; }

    /// <summary>The one node that gets the metadata. Two of them would begin two groups.</summary>
    public uint Founder { get; private set; }

    /// <summary>Null for a node without a replica.</summary>
    public string? MetadataFolder { get; private set; }

    /// <summary>The configured directory of each storage id.</summary>
    public IReadOnlyDictionary<uint, string> Disks => _disks;

    /// <summary>Null if only a metadata directory is named.</summary>
    public ClusterFile? Cluster { get; private set; }

    /// <summary>The directories and keys of <c>s3d server</c> as the operator wrote them; null for other targets.</summary>
    public string? ServerLine { get; private set; }

    /// <summary>Null if no key is named, and the directories of a server have none.</summary>
    public MasterKeys? Masters { get; private set; }

    public IEnumerable<string> Folders => _disks.Values.Prepend(MetadataFolder).OfType<string>();

    public MetadataSwap Swap => new(MetadataFolder, _disks.Values);

    public static RestoreTarget OfDirectory(string folder, uint node, bool replace)
    {
        var target = new RestoreTarget(node) { MetadataFolder = folder, _replaces = replace };
        target.RequireReplaceable();
        return target;
    }

    public static RestoreTarget OfNode(
        ClusterFile file, uint node, NodeFlags flags, Func<string, string?> environment, bool replace)
    {
        if (!file.Nodes.Contains(node))
            throw Wrong($"{file.Source} does not have node {node}; --node must be one of {string.Join(", ", file.Nodes)}");
        return new RestoreTarget(node) { _replaces = replace }.Load(file, flags, environment);
    }

    public static RestoreTarget OfServer(string[] words, NodeFlags flags, Func<string, string?> environment, bool replace)
    {
        StoreFolders found = StoreFolders.Look(ServerWords.Folders(words));
        StoreNote note = found.Note ?? StoreNote.For(found.Disks.Count, null);
        if (!NamesKey(flags, environment))
            _ = new StoreSpares(found, note, []).RepairKeys();
        string line = string.Join(' ', words.Concat(flags.EncryptionKeyFiles.Select(file => $"--encryption-key-file {file}")));
        RestoreTarget target = new RestoreTarget(1) { _replaces = replace, _server = (found, note), ServerLine = line }
            .Load(note.ToCluster(found.NoteFile, found.Disks), flags with { BasePath = found.Home }, environment);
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
            throw Wrong("this is the backup of several nodes; restore it with --config and --node");
        if (_server is not null && storages.Count != _disks.Count)
            throw Wrong($"the store of this backup had {storages.Count} disks; name as many folders with --server");

        // The other nodes may be healthy, and then this one needs no restore.
        if (_server is null && !input.IsCurrent && !_replaces && _disks.Values.FirstOrDefault(IsUsed) is { } used)
            throw NotEmpty(used);
        List<FoundDisk> disks = FoundDisk.Identify(new FileDisk(), _disks, rows);
        bool isBare = disks.TrueForAll(disk => disk.Identity is null);
        if (isBare && input is { Data: null, IsCurrent: false } && !_replaces)
            throw Wrong("this backup has only metadata, so it cannot fill disks; use --out, or another backup");
        if ((isBare && input.Data is not null ? RequireMasters() : Masters) is { } masters
            && rows.MasterKeys().Except(masters.All.Select(key => MasterKey.NameOf(key.Id))).FirstOrDefault() is { } lacking)
            throw Wrong($"this restore needs the master key {lacking}; name its file with --encryption-key-file");
        return disks.ConvertAll(disk => disk with { IndexFolder = _indexes.GetValueOrDefault(disk.StorageId) });

        // Segments without an identity are what an interrupted restore leaves.
        static bool IsUsed(string folder) => MetadataSwap.ContentOf(folder) is [_, ..] names
            && (names.Contains(IdentityFile.Name) || !names.Contains(SegmentStore.SegmentsFolder));
    }

    /// <summary>Keeps nodes off the directories. One may have run while the restore waited for its confirmation.</summary>
    public void Lock(FolderLocks locks)
    {
        RequireReplaceable();
        locks.Take(Node, Folders);
    }

    /// <summary>Writes what <c>s3d server</c> needs beside its disks and metadata.</summary>
    public void Finish(BackupRows rows)
    {
        if (_server is var (found, note) && !File.Exists(found.NoteFile))
            (note with { Region = rows.Region() }).Write(found.NoteFile);
    }

    public void Dispose() => Masters?.Dispose();

    private static bool NamesKey(NodeFlags flags, Func<string, string?> environment)
        => flags.EncryptionKeyFiles.Count > 0 || environment(NodeOptionsResolver.KeyFileVariable) is { Length: > 0 };

    // The copy of the key in one directory may be damaged, or older than the others.
    private static MasterKeys? OwnKeys(StoreFolders found)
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
                // The restore says so if it lacks a key.
            }
        }

        MasterKey[] distinct = [.. all.DistinctBy(key => key.Id).Take(MasterKeys.KeysMax)];
        foreach (MasterKey spare in all.Except(distinct))
            spare.Dispose();
        return distinct.Length == 0 ? null : new MasterKeys(distinct);
    }

    private static StartupException Wrong(string message) => new(message, ExitCode.Usage);

    private static StartupException NotEmpty(string folder) => Wrong(
        $"{folder} is not empty, and a restore overwrites nothing; if the store's metadata is lost, damaged or outdated, "
        + $"add {ReplaceFlag}, which sets it aside and keeps all object data");

    private RestoreTarget Load(ClusterFile file, NodeFlags flags, Func<string, string?> environment)
    {
        string folder = NodeOptionsResolver.FolderOf(file, flags, Node);
        foreach (StorageEntry storage in file.StoragesOf(Node))
        {
            _disks[storage.Id] = Path.GetFullPath(storage.Path, folder);
            if (storage.IndexPath is { } index)
                _indexes[storage.Id] = Path.GetFullPath(index, folder);
        }

        (Cluster, Founder) = (file, file.Dbs.Min(db => db.Node));
        MetadataFolder = file.DbOf(Node) is { } own ? Path.GetFullPath(own.Path, folder) : null;
        RequireReplaceable();
        Masters = NamesKey(flags, environment) ? MasterKeys.Load(NodeOptionsResolver.MasterKeyFiles(flags, environment)) : null;
        return this;
    }

    private void RequireReplaceable()
    {
        if (!_replaces && Swap.Occupied.FirstOrDefault() is { } occupied)
        {
            throw _server is null ? NotEmpty(occupied) : Wrong(
                "these folders have a store with its metadata, and a restore overwrites nothing; if that metadata is damaged "
                + $"or outdated, add {ReplaceFlag}, which sets it aside and keeps all object data");
        }

        // A mistyped --out must not move somebody's files around.
        if (Cluster is null && MetadataSwap.ContentOf(MetadataFolder!) is [_, ..] names
            && !Array.Exists(names, name => name is "journal" or "state" or "cluster" or "bootstrap"))
            throw Wrong($"{MetadataFolder} is neither empty nor a metadata directory; name another one");
        foreach (string folder in Folders)
            FolderLocks.RequireFree(folder);
    }
}
