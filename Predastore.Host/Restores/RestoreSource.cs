using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Restores;

/// <summary>What a restore reads: a single backup, or a snapshot of a repository.</summary>
/// <param name="note">What it is.</param>
/// <param name="place">It takes this over.</param>
internal abstract class RestoreSource(BackupNote note, IDisposable place) : IDisposable
{
    public BackupNote Note => note;

    /// <summary>The number of a snapshot; null for a single backup.</summary>
    public virtual long? Snapshot => null;

    /// <summary>True if a backup was begun at a place. Otherwise it may be a metadata folder.</summary>
    public static bool IsAt(string name) => BackupBucket.Is(name) || BackupFolder.Is(name) || RepositoryFolder.Is(name);

    /// <param name="name">The place.</param>
    /// <param name="at">Which snapshot; null for the newest.</param>
    /// <param name="known">The master keys, which a repository needs; null if they are not loaded yet.</param>
    /// <param name="flags">Name their files.</param>
    /// <param name="context">Has the variables for a bucket.</param>
    /// <param name="cancel">Ends it.</param>
    public static async Task<RestoreSource> OpenAsync(
        string name, string? at, MasterKeys? known, NodeFlags flags, CommandContext context, CancellationToken cancel)
    {
        IBackupPlace place = IBackupPlace.Open(name, context.Environment, context.Time, context.Error);
        try
        {
            IRepositoryFiles files = place as IRepositoryFiles ?? new RepositoryFolder(name);

            // A single backup has always needed only the right to read its own files.
            if (await place.ReadAsync(BackupNote.FileName, cancel) is null && await Repository.IsAtAsync(files, cancel))
            {
                Repository repository = await Repository.OpenAsync(files, cancel);
                using MasterKeys? loaded = known is not null ? null
                    : MasterKeys.Load(NodeOptionsResolver.MasterKeyFiles(flags, context.Environment));
                SnapshotManifest found = await repository.FindAsync(at, cancel);
                return new OfRepository(Open(repository, found, known ?? loaded!), place, context);
            }

            BackupNote note = await BackupNote.ReadAsync(place, cancel);
            return at is null ? new OfBackup(note, place, context)
                : throw new StartupException($"{name} is a single backup and no repository; leave out --at", ExitCode.Usage);
        }
        catch
        {
            place.Dispose();
            throw;
        }
    }

    /// <exception cref="StartupException">The master key of the snapshot is not among these.</exception>
    public static OpenSnapshot Open(Repository repository, SnapshotManifest note, MasterKeys masters) => new(
        repository, note, RowsKey.Derive(masters, note.Tables.MasterKey, note.Tables.Salt.Span) ?? throw new StartupException(
            $"this backup needs the master key {note.Tables.MasterKey}, and no file of --encryption-key-file holds it: "
            + "name its file too", ExitCode.Usage));

    /// <summary>Writes the metadata to an empty file, and checks it.</summary>
    public abstract Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel);

    public abstract IBackupData Data(CancellationToken cancel);

    public void Dispose() => place.Dispose();

    private sealed class OfBackup(BackupNote note, IBackupPlace place, CommandContext context) : RestoreSource(note, place)
    {
        private readonly IBackupPlace _place = place;

        public override async Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel)
        {
            await using var volumes = new VolumeReader(_place, BackupNote.MetadataName, Note.Metadata);
            await volumes.CopyToAsync(file, cancel);
            var snapshot = new SnapshotFile(file);
            snapshot.Check();
            return snapshot;
        }

        public override IBackupData Data(CancellationToken cancel)
            => new StreamedData(
                new VolumeReader(_place, BackupNote.DataName, Note.Data!, new Progress(context.Out, context.Time)));
    }

    private sealed class OfRepository(OpenSnapshot snapshot, IDisposable place, CommandContext context)
        : RestoreSource(NoteOf(snapshot.Note), place)
    {
        private const int NamedMax = 20;

        private readonly HashSet<string> _named = [];

        public override long? Snapshot => snapshot.Note.Number;

        public override Task<SnapshotFile> FetchAsync(FileStream file, CancellationToken cancel)
            => snapshot.FetchAsync(file, cancel);

        public override IBackupData Data(CancellationToken cancel)
        {
            var progress = new Progress(context.Out, context.Time);
            return snapshot.Data(Warn, done => progress.Tell(done, snapshot.Note.DataBytes), cancel);
        }

        private static BackupNote NoteOf(SnapshotManifest note) => new(
            1, note.Cluster, note.ClusterId, note.Began, note.Rows, note.FeatureLevel, note.Version, note.MasterKeys,
            new Volumes(0, []), new Volumes(note.DataBytes, []), note.Unreadable, note.Remote);

        private void Warn(string damage)
        {
            if (_named.Count < NamedMax && _named.Add(damage))
                context.Error.WriteLine($"s3d: warning: {damage}; the restore goes on without the objects that need it");
        }
    }
}
