namespace Predastore.Actors.Backups.Repositories;

/// <summary>What a prune has done, or would do.</summary>
/// <param name="Kept">Snapshots.</param>
/// <param name="Removed">Snapshots.</param>
/// <param name="FreedBytes">By which the repository shrinks.</param>
/// <param name="Damaged">Packs that it has left as they are.</param>
public sealed record PruneResult(
    IReadOnlyList<SnapshotManifest> Kept, IReadOnlyList<SnapshotManifest> Removed, long FreedBytes, IReadOnlyList<string> Damaged)
{
    /// <summary>Why a snapshot stays although the rule does not keep it, by its name.</summary>
    public required IReadOnlyDictionary<string, string> Spared { get; init; }

    /// <summary>The size of deleted files that the store keeps as noncurrent versions. Then nothing is freed.</summary>
    public long RetainedBytes { get; init; }
}

/// <summary>
/// Removes snapshots, and then what no other one names. It needs no key, and may be killed at any step. For one use.
/// </summary>
/// <param name="repository">See its rules.</param>
/// <param name="time">Tells the age of claims.</param>
/// <param name="isDry">True to change nothing.</param>
public sealed class RepositoryPrune(Repository repository, TimeProvider time, bool isDry = false)
{
    /// <summary>The run of an older claim has died or given up.</summary>
    internal static readonly TimeSpan ClaimAgeMax = TimeSpan.FromHours(1);

    // A pack is written anew once this share of it is unused.
    private const double UnusedShareMax = 0.2;

    private readonly Dictionary<string, PackUse> _uses = [];
    private readonly List<string> _damaged = [];
    private readonly Dictionary<string, string> _spared = [];
    private long _deletedBytes, _writtenBytes;

    /// <summary>True to release the snapshots of a <see cref="LostHistory"/> to the rule.</summary>
    public bool Unpins { get; init; }

    /// <exception cref="RepositoryException">A backup is about to end, or what a kept snapshot needs is not known.</exception>
    public async Task<PruneResult> RunAsync(KeepRule rule, CancellationToken cancel)
    {
        List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
        long newest = Repository.NewestOf(names);
        StoredFile[] claims = await SettledAsync(RepositoryNames.Claims, newest, cancel).ConfigureAwait(false);

        // A claim that a wrong clock has dated far ahead would block every prune until then.
        if (claims.Where(claim => !names.Contains(RepositoryNames.Last(claim.Name))
                && claim.Written < time.GetUtcNow().AddDays(1))
            .Max(claim => (DateTimeOffset?)claim.Written) + ClaimAgeMax is { } end && end > time.GetUtcNow())
            throw new RepositoryException(
                $"a backup may be writing its last file; prune when it has ended, or after {end:HH:mm} UTC");

        StoredFile[] tables = await SettledAsync(RepositoryNames.Tables, newest, cancel).ConfigureAwait(false);
        (SnapshotManifest[] kept, SnapshotManifest[] removed) = await PlanAsync(names, rule, tables, cancel).ConfigureAwait(false);

        // Notes go before what they name, so that every snapshot that is listed can be restored.
        await DeleteAsync(claims, cancel).ConfigureAwait(false);
        await DeleteAsync(removed.Select(note => new StoredFile(RepositoryNames.Snapshots + note.Name, 0, default)), cancel)
            .ConfigureAwait(false);
        await DeleteAsync(await SettledAsync(RepositoryNames.Progress, newest, cancel).ConfigureAwait(false), cancel)
            .ConfigureAwait(false);
        await DeleteAsync(tables.ExceptBy(kept.SelectMany(TablesOf), file => file.Name), cancel).ConfigureAwait(false);
        foreach (var pack in (await SettledAsync(RepositoryNames.Packs, newest, cancel).ConfigureAwait(false))
            .GroupBy(file => RepositoryNames.PackOf(file.Name) ?? ""))
        {
            await (_uses.TryGetValue(pack.Key, out PackUse? use) ? ThinAsync(pack, use, cancel) : DeleteAsync(pack, cancel))
                .ConfigureAwait(false);
        }

        if (Unpins)
        {
            await DeleteAsync(await SettledAsync(RepositoryNames.Pins, newest, cancel).ConfigureAwait(false), cancel)
                .ConfigureAwait(false);
        }

        long owner = Repository.NewestOf(await repository.RunsInAsync(RepositoryNames.Owners, cancel).ConfigureAwait(false));
        await DeleteAsync(await SettledAsync(RepositoryNames.Owners, owner - 1, cancel).ConfigureAwait(false), cancel)
            .ConfigureAwait(false);
        bool retains = _deletedBytes > 0 && await repository.Files.KeepsDeletedAsync(cancel).ConfigureAwait(false);
        return new PruneResult(kept, removed, retains ? 0 : _deletedBytes - _writtenBytes, _damaged)
        {
            Spared = _spared,
            RetainedBytes = retains ? _deletedBytes : 0,
        };
    }

    private static IEnumerable<string> TablesOf(SnapshotManifest note)
        => RepositoryNames.FilesOf(note.Tables).Select(file => file.Name);

    // Files with a higher number belong to a run that works, or to one that the next run takes up.
    private async Task<StoredFile[]> SettledAsync(string folder, long newest, CancellationToken cancel)
        => [.. (await repository.ListAsync(folder, cancel).ConfigureAwait(false))
            .Where(file => RepositoryNames.NumberOf(file.Name) <= newest)];

    private async Task<(SnapshotManifest[] Kept, SnapshotManifest[] Removed)> PlanAsync(
        List<string> names, KeepRule rule, StoredFile[] tables, CancellationToken cancel)
    {
        try
        {
            List<SnapshotManifest> notes = [];
            foreach (string name in names)
                notes.Add(await repository.NoteAsync(name, cancel).ConfigureAwait(false));
            HashSet<string> kept = await ChooseAsync(notes, rule, cancel).ConfigureAwait(false);
            ILookup<bool, SnapshotManifest> isKept = notes.ToLookup(note => kept.Contains(note.Name));

            // A damaged snapshot must not take the place of older ones that are whole.
            if (isKept[true].SelectMany(TablesOf).Except(tables.Select(file => file.Name)).FirstOrDefault() is { } missing)
                throw Repository.Missing(repository.Files, missing);
            foreach (SnapshotManifest note in isKept[true])
                await MarkAsync(note, cancel).ConfigureAwait(false);
            return ([.. isKept[true]], [.. isKept[false]]);
        }
        catch (InvalidDataException error)
        {
            throw new RepositoryException($"{error.Message}, so nothing was removed; find the damaged snapshots with "
                + $"'s3d admin backup verify', and move their files out of {RepositoryNames.Snapshots} "
                + "once a newer snapshot verifies");
        }
    }

    private async Task<HashSet<string>> ChooseAsync(List<SnapshotManifest> notes, KeepRule rule, CancellationToken cancel)
    {
        HashSet<string> pinned = Unpins ? [] : await new LostHistory(repository).PinnedAsync(cancel).ConfigureAwait(false);
        List<SnapshotManifest> own = notes.FindAll(note => !pinned.Contains(note.Name));
        HashSet<string> kept = rule.Choose(own, time.GetUtcNow());
        Spare(pinned, "it is pinned, because it may have changes that a restore or rollback has lost (--unpin releases it)");
        Spare(own.Where(note => note.IsComplete).TakeLast(1).Select(note => note.Name), "it is the newest complete snapshot");
        HashSet<string> needed = [.. kept];
        await new LastCopies(repository).KeepAsync(notes, needed, cancel).ConfigureAwait(false);
        Spare(needed, "it has data that is missing or damaged in the other snapshots");
        return kept;

        void Spare(IEnumerable<string> names, string why)
        {
            foreach (string name in names.Where(kept.Add))
                _spared[name] = why;
        }
    }

    private async Task MarkAsync(SnapshotManifest note, CancellationToken cancel)
    {
        await foreach (
            TableRow row in Table.PlacesOf(repository.Files, note.Tables).ScanAsync(default, cancel).ConfigureAwait(false))
        {
            foreach (PackExtent extent in NoteFormat.ReadPlace(row.Value.Span).Extents)
            {
                if (!_uses.TryGetValue(extent.Pack, out PackUse? use))
                    _uses[extent.Pack] = use = new PackUse();
                use.Add(extent);
            }
        }
    }

    // A pack has several files after a prune was killed, or ran beside another. Every prune deletes only those that come after
    // a whole one in this order, so two of them never delete each other's choice.
    private async Task ThinAsync(IGrouping<string, StoredFile> pack, PackUse use, CancellationToken cancel)
    {
        StoredFile[] files = [.. pack.OrderBy(file => file.Bytes).ThenBy(file => file.Name, StringComparer.Ordinal)];
        if (files is [var only] && !IsWasteful(only, use.Bytes))
            return;
        for (int at = 0; at < files.Length; at++)
        {
            if (await CopyUsedAsync(files[at], use, cancel).ConfigureAwait(false) is not { } thin)
                continue;
            bool thins = IsWasteful(files[at], thin.Length);
            if (thins && !isDry)
                await repository.Files.WriteAsync(RepositoryNames.Thinned(pack.Key), thin, cancel).ConfigureAwait(false);
            _writtenBytes += thins ? thin.Length : 0;
            await DeleteAsync(files.Skip(thins ? at : at + 1), cancel).ConfigureAwait(false);
            return;
        }

        _damaged.Add($"{repository.Name}/{files[0].Name}");
    }

    private static bool IsWasteful(StoredFile file, long usedBytes) => usedBytes < file.Bytes * (1 - UnusedShareMax);

    // Null unless the file has all used pieces.
    private async Task<ReadOnlyMemory<byte>?> CopyUsedAsync(StoredFile file, PackUse use, CancellationToken cancel)
    {
        if (await PackIndex.ReadAsync(repository.Files, file, cancel).ConfigureAwait(false) is not { } index
            || await repository.Files.ReadAsync(file.Name, cancel).ConfigureAwait(false) is not { } bytes
                || bytes.Length != file.Bytes)
            return null;
        var thin = new PackBuilder();
        foreach (int slot in use.Slots)
        {
            if (index.Find(slot) is not { } entry || !entry.Fits(bytes.AsSpan(entry.Offset, entry.Bytes)))
                return null;
            thin.Add(entry.Key.Span, slot, bytes.AsSpan(entry.Offset, entry.Bytes));
        }

        return thin.Finish();
    }

    private async Task DeleteAsync(IEnumerable<StoredFile> files, CancellationToken cancel)
    {
        foreach (StoredFile file in files)
        {
            if (!isDry)
                await repository.Files.DeleteAsync(file.Name, cancel).ConfigureAwait(false);
            _deletedBytes += file.Bytes;
        }
    }
}
