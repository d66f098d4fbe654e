namespace Predastore.Actors.Backups.Repositories;

/// <summary>Adds a snapshot to a repository, and starts over if a concurrent backup commits first.</summary>
public sealed class RepositoryBackup(Repository repository, IBackupSource source, TimeProvider time)
{
    private const int AttemptsMax = 3;

    /// <summary>True to reuse nothing of earlier snapshots, because one is damaged.</summary>
    public bool CopiesAll { get; init; }

    /// <summary>Called with the bytes of object data that are done, and their total.</summary>
    public Action<long, long> OnProgress { get; init; } = static (_, _) => { };

    /// <summary>Called with a warning if files of earlier snapshots were damaged, so that their data was copied again.</summary>
    public Action<string> OnDamage { get; init; } = static _ => { };

    /// <inheritdoc cref="UnsealedKeysCheck"/>
    public UnsealedKeysCheck? CheckKeys { get; init; }

    internal RepositorySizes Sizes { get; init; } = new();

    internal Repository Repository => repository;

    internal IBackupSource Source => source;

    internal TimeProvider Time => time;

    /// <summary>Copies what the repository lacks. After a failure, the next run resumes from the files of this one.</summary>
    /// <exception cref="RepositoryException">
    /// The repository belongs to another cluster or is damaged, or other runs keep committing first.
    /// </exception>
    public async Task<SnapshotManifest> RunAsync(CancellationToken cancel)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
            var run = new BackupRun(this, Repository.NewestOf(names) + 1);
            try
            {
                SnapshotManifest? parent = await ParentAsync(names, cancel).ConfigureAwait(false);
                if (await run.RunAsync(parent, cancel).ConfigureAwait(false) is { } manifest)
                    return manifest;
            }
            catch (Exception error) when (error is InvalidDataException or FileNotFoundException)
            {
                // After another run has finished, a prune may delete what this one reads and writes.
                if (!await run.IsOvertakenAsync(cancel).ConfigureAwait(false))
                    throw new RepositoryException($"{error.Message}; run 's3d admin backup' once with --copy-all");
            }
        }

        throw new RepositoryException(
            $"a concurrent backup to {repository.Name} finished first {AttemptsMax} times; run one backup at a time");
    }

    private async Task<SnapshotManifest?> ParentAsync(List<string> names, CancellationToken cancel)
    {
        try
        {
            return names.Count == 0 ? null : await repository.ManifestAsync(names[^1], cancel).ConfigureAwait(false);
        }
        catch (InvalidDataException) when (CopiesAll)
        {
            return null;
        }
    }
}
