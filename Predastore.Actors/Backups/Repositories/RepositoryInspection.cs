namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Finds out whether the newest snapshot is known to be unusable. It reads only listings and two small files, so it can run
/// between backups. It needs no key. Single use.
/// </summary>
public sealed class RepositoryInspection(Repository repository)
{
    private const string Repair = "run 's3d admin backup' once with --copy-all, and then 's3d admin backup verify'";

    /// <summary>How many files it has listed.</summary>
    public int Files { get; private set; }

    /// <summary>What is wrong, and what to do; null if nothing is.</summary>
    /// <param name="expected">The number of a snapshot that the repository is known to have got.</param>
    /// <param name="cancel">Cancels the reads.</param>
    public async Task<string?> FaultAsync(long expected, CancellationToken cancel)
    {
        List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
        if (Repository.NewestOf(names) < expected)
            return $"snapshot {expected} is gone; mount the correct disk, or run 's3d admin backup accept'";
        string? fault = await FailedVerificationAsync(names, cancel).ConfigureAwait(false)
            ?? await DamagedFileAsync(names[^1], cancel).ConfigureAwait(false);

        // Once a newer snapshot exists, a prune may have deleted the files.
        return fault is not null && (await repository.NamesAsync(cancel).ConfigureAwait(false)).Contains(names[^1])
            ? $"{fault}; {Repair}" : null;
    }

    /// <summary>The name of the newest manifest, which no other repository has; null if there is none.</summary>
    public async Task<string?> NewestFileAsync(CancellationToken cancel)
        => await repository.NamesAsync(cancel).ConfigureAwait(false) is [.., var name] ? RepositoryNames.Snapshots + name : null;

    // An incomplete snapshot fails its verification too, but the schedule reports that, and the next snapshot ends it.
    private async Task<string?> FailedVerificationAsync(List<string> names, CancellationToken cancel)
    {
        Dictionary<string, Verification> records =
            await new VerificationRecords(repository).ReadAsync(cancel).ConfigureAwait(false);
        return names.FindLast(records.ContainsKey) is { } name && records[name].Result == Verification.Failed
            && await repository.TryManifestAsync(name, cancel).ConfigureAwait(false) is not { IsComplete: false }
            ? $"snapshot {RepositoryNames.NumberOf(name)} was found damaged, and no later one is verified" : null;
    }

    private async Task<string?> DamagedFileAsync(string name, CancellationToken cancel)
    {
        if (await repository.TryManifestAsync(name, cancel).ConfigureAwait(false) is not { } manifest)
            return Text(RepositoryNames.Snapshots + name);
        Dictionary<string, long> tables = await SizesAsync(RepositoryNames.Tables, cancel).ConfigureAwait(false);
        foreach ((string table, TableFile file) in RepositoryNames.FilesOf(manifest.Tables))
        {
            if (tables.GetValueOrDefault(table) != file.Bytes)
                return Text(table);
        }

        Dictionary<string, long> packs = await SizesAsync(RepositoryNames.Packs, cancel).ConfigureAwait(false);
        HashSet<string?> present = [.. packs.Keys.Select(RepositoryNames.PackOf)];
        foreach ((string file, long bytes) in await repository.PackSizesAsync(name, cancel).ConfigureAwait(false))
        {
            // A prune replaces a pack by a smaller file with another name, and a listing at that moment may miss both.
            bool isDamaged = packs.TryGetValue(file, out long found)
                ? bytes > 0 && found != bytes
                : RepositoryNames.PackOf(file) is { } pack && !present.Contains(pack)
                    && await SizesAsync(RepositoryNames.Packs + pack, cancel).ConfigureAwait(false) is { Count: 0 };
            if (isDamaged)
                return Text(file);
        }

        return null;

        string Text(string file) => $"snapshot {RepositoryNames.NumberOf(name)} needs {file}, which is missing or damaged";
    }

    private async Task<Dictionary<string, long>> SizesAsync(string prefix, CancellationToken cancel)
    {
        List<StoredFile> files = await repository.ListAsync(prefix, cancel).ConfigureAwait(false);
        Files += files.Count;
        return files.DistinctBy(file => file.Name).ToDictionary(file => file.Name, file => file.Bytes);
    }
}
