namespace Predastore.Actors.Backups.Repositories;

/// <summary>Adds a snapshot of a cluster to a repository.</summary>
public sealed class RepositoryBackup(Repository repository, IBackupSource source, TimeProvider time)
{
    private const int AttemptsMax = 3;

    /// <summary>True to build on no earlier snapshot, because one is damaged.</summary>
    public bool CopiesAll { get; init; }

    /// <summary>Hears how many of how many bytes of data are in the repository.</summary>
    public Action<long, long> Reached { get; init; } = static (_, _) => { };

    internal RepositorySizes Sizes { get; init; } = new();

    internal Repository Repository => repository;

    internal IBackupSource Source => source;

    internal TimeProvider Time => time;

    /// <summary>Copies what the repository lacks. After a failure, the next run goes on with what this one has written.</summary>
    /// <exception cref="RepositoryException">
    /// The repository is of another cluster, is damaged, or other runs keep ending first.
    /// </exception>
    public async Task<SnapshotManifest> RunAsync(CancellationToken cancel)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
            var run = new BackupRun(this, Repository.NewestOf(names) + 1);
            try
            {
                if (await run.RunAsync(await ParentAsync(names, cancel).ConfigureAwait(false), cancel)
                    .ConfigureAwait(false) is { } note)
                    return note;
            }
            catch (Exception error) when (error is InvalidDataException or FileNotFoundException)
            {
                // After another run has finished, a prune may delete what this one reads and writes.
                if (!await run.IsOvertakenAsync(cancel).ConfigureAwait(false))
                    throw new RepositoryException($"{error.Message}; run 's3d admin backup' once with --copy-all");
            }
        }

        throw new RepositoryException($"other backups to {repository.Name} ended first {AttemptsMax} times; run one at a time");
    }

    private async Task<SnapshotManifest?> ParentAsync(List<string> names, CancellationToken cancel)
    {
        try
        {
            return names.Count == 0 ? null : await repository.NoteAsync(names[^1], cancel).ConfigureAwait(false);
        }
        catch (InvalidDataException) when (CopiesAll)
        {
            return null;
        }
    }
}
