using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>The backup that a restore reads: a full backup, or a snapshot of a repository.</summary>
/// <param name="manifest">Describes the backup.</param>
/// <param name="files">Its location. Disposed with this.</param>
internal abstract class RestoreSource(BackupNote manifest, IRepositoryFiles files) : IDisposable
{
    public BackupNote Manifest => manifest;

    /// <summary>The number of a snapshot; null for a full backup.</summary>
    public virtual long? Snapshot => null;

    protected IRepositoryFiles Files => files;

    /// <summary>True if a backup was started at a location. Otherwise it may be a metadata directory.</summary>
    public static bool IsAt(string name) => BackupBucket.Is(name) || BackupWriter.IsIn(name) || RepositoryDirectory.Is(name);

    /// <summary>Looks for a full backup first, so that its restore needs only the permission to read its own files.</summary>
    public static async Task<bool> IsRepositoryAsync(IRepositoryFiles files, CancellationToken cancel)
        => await files.ReadAsync(BackupNote.FileName, cancel) is null && await Repository.IsAtAsync(files, cancel);

    /// <param name="name">The location.</param>
    /// <param name="at">The value of <c>--at</c>; null for the newest snapshot.</param>
    /// <param name="known">The master keys, which a repository needs; null if they are not loaded yet.</param>
    /// <param name="flags">The key files to load in that case.</param>
    /// <param name="context">Has the variables for a bucket.</param>
    /// <param name="cancel">Cancels the reads.</param>
    public static async Task<RestoreSource> OpenAsync(
        string name, string? at, MasterKeys? known, SettingValues flags, CommandContext context, CancellationToken cancel)
    {
        // For reading, the location of a full backup and that of a repository do not differ.
        IRepositoryFiles files = RepositoryLocation.OpenFullBackup(name, context);
        try
        {
            if (await IsRepositoryAsync(files, cancel))
            {
                Repository repository = await Repository.OpenAsync(files, cancel);
                using MasterKeys? loaded = known is not null ? null
                    : SavedKeyFiles.Load(FileSetting.RequireKeyFiles(flags, SavedKeyFiles.OrPassphrase));
                SnapshotManifest found = await repository.FindAsync(at, cancel);
                return new RepositorySnapshot(Open(repository, found, known ?? loaded!), files, context);
            }

            BackupNote manifest = await BackupNote.ReadAsync(files, cancel);
            return at is null ? new FullBackup(manifest, files, context)
                : throw new StartupException($"{name} is a full backup and has no snapshots; remove --at", ExitCode.Usage);
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    /// <exception cref="StartupException">The master key of the snapshot is not among these.</exception>
    public static OpenSnapshot Open(Repository repository, SnapshotManifest manifest, MasterKeys masters)
    {
        RowsKey key = RowsKey.Derive(masters, manifest.Tables.MasterKey, manifest.Tables.Salt.Span) ?? throw new StartupException(
            $"this backup needs the master key {manifest.Tables.MasterKey}; add its file with --encryption-key-file",
            ExitCode.Usage);
        return new OpenSnapshot(repository, manifest, key);
    }

    /// <summary>Writes the metadata to an empty file, and checks it.</summary>
    public abstract Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel);

    /// <summary>The cluster file that the backup has stored; empty for none.</summary>
    public abstract Task<byte[]> ClusterFileAsync(CancellationToken cancel);

    public abstract IBackupData Data(CancellationToken cancel);

    public void Dispose() => files.Dispose();

    private sealed class FullBackup(BackupNote manifest, IRepositoryFiles files, CommandContext context)
        : RestoreSource(manifest, files)
    {
        public override async Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel)
        {
            await using var volumes = new VolumeReader(Files, BackupNote.MetadataName, Manifest.Metadata);
            await volumes.CopyToAsync(file, cancel);
            var snapshot = new SnapshotFile(file);
            snapshot.Check();
            return snapshot;
        }

        public override async Task<byte[]> ClusterFileAsync(CancellationToken cancel)
            => await Files.ReadAsync(BackupWriter.ClusterFileName, cancel) ?? [];

        public override IBackupData Data(CancellationToken cancel)
            => new StreamedData(
                new VolumeReader(Files, BackupNote.DataName, Manifest.Data!, new Progress(context.Out, context.Time)));
    }

    private sealed class RepositorySnapshot(OpenSnapshot snapshot, IRepositoryFiles files, CommandContext context)
        : RestoreSource(BackupNote.Of(snapshot.Manifest), files)
    {
        private const int WarningsMax = 20;

        private readonly HashSet<string> _warnings = [];

        public override long? Snapshot => snapshot.Manifest.Number;

        public override Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel)
            => snapshot.FetchAsync(file, cancel);

        public override Task<byte[]> ClusterFileAsync(CancellationToken cancel)
            => Task.FromResult(snapshot.ClusterFile.ToArray());

        public override IBackupData Data(CancellationToken cancel)
        {
            var progress = new Progress(context.Out, context.Time);
            return snapshot.Data(Warn, done => progress.Tell(done, snapshot.Manifest.DataBytes), cancel);
        }

        private void Warn(string damage)
        {
            if (_warnings.Count < WarningsMax && _warnings.Add(damage))
                context.Error.WriteLine($"s3d: warning: {damage}; the restore continues without the objects that need it");
        }
    }
}
