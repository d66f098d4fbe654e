using Predastore.Actors.Backups;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>A node without any data, which gets its disks from a backup.</summary>
internal sealed class EmptyNode : IDisposable
{
    private readonly ClusterFile _file;
    private readonly Dictionary<uint, string> _disks;
    private readonly MasterKeys _masters;

    /// <exception cref="StartupException">The file lacks the node, or one of its folders is not empty.</exception>
    public EmptyNode(ClusterFile file, uint node, NodeFlags flags, Func<string, string?> environment)
    {
        if (!file.Nodes.Contains(node))
            throw new StartupException($"{file.Source} does not have node {node}; --node must be one of {string.Join(", ", file.Nodes)}", ExitCode.Usage);
        string folder = NodeOptionsResolver.FolderOf(file, flags, node);
        _file = file;
        _disks = file.StoragesOf(node).ToDictionary(storage => storage.Id, storage => Path.GetFullPath(storage.Path, folder));
        MetadataFolder = file.DbOf(node) is { } db ? Path.GetFullPath(db.Path, folder) : null;
        foreach (string path in Folders)
            RequireEmpty(path);
        _masters = MasterKeys.Load(NodeOptionsResolver.MasterKeyFiles(flags, environment));
    }

    public string? MetadataFolder { get; }

    public IEnumerable<string> Folders => _disks.Values.Append(MetadataFolder).OfType<string>();

    /// <summary>The one node that gets the metadata. Two of them would begin two groups.</summary>
    public uint Founder => _file.Dbs.Min(db => db.Node);

    public static void RequireEmpty(string folder)
    {
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any(entry => Path.GetFileName(entry) != ReplicaSeed.MountPointEntry))
            throw new StartupException($"{folder} is not empty, and a restore overwrites nothing; move what is in it elsewhere", ExitCode.Usage);
    }

    /// <summary>Refuses a backup that this node cannot use, and warns of disks that no node will have.</summary>
    public void Check(BackupNote note, BackupRows rows, TextWriter output)
    {
        if (note.Data is null)
            throw new StartupException("this backup has only metadata, so it cannot fill disks; use --out in place of --config, or another backup", ExitCode.Usage);
        if (note.MasterKeys.Except(_masters.All.Select(key => $"{key.Id:x16}")).FirstOrDefault() is { } lacking)
            throw new StartupException($"this backup needs the master key {lacking}; name its file with --encryption-key-file", ExitCode.Usage);
        if (DiskRestore.StorageIdsOf(rows).Except(_file.Storages.Select(storage => storage.Id)).ToArray() is [_, ..] absent)
            output.WriteLine($"{_file.Source} lacks storage {string.Join(", ", absent)} of the backup, so no node gets those shards. Keep all storage ids in the file.");
    }

    /// <returns>True if no shard is missing.</returns>
    public async Task<bool> FillAsync(BackupRows rows, IBackupData data, TextWriter output, CancellationToken cancel)
    {
        using var restore = new DiskRestore(new FileDisk(), new RocksKvFactory(), _masters);
        await restore.RunAsync(rows, data, _disks, cancel);
        output.WriteLine($"The disks of this node have {restore.Restored} shards now.{(restore.Missing == 0 ? "" : $" The backup lacks {restore.Missing} more.")}");
        return restore.Missing == 0;
    }

    public void Dispose() => _masters.Dispose();
}
