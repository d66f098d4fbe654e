namespace Predastore.Actors.Backups.Repositories;

/// <summary>What a prune has done, or would do.</summary>
/// <param name="Kept">The snapshots that remain.</param>
/// <param name="Removed">The snapshots that are removed.</param>
/// <param name="FreedBytes">The amount by which the repository shrinks.</param>
/// <param name="Damaged">Damaged packs, which it has left unchanged.</param>
public sealed record PruneResult(
    IReadOnlyList<SnapshotManifest> Kept, IReadOnlyList<SnapshotManifest> Removed, long FreedBytes, IReadOnlyList<string> Damaged)
{
    /// <summary>For each snapshot that is kept although the retention policy does not select it: the reason, by name.</summary>
    public required IReadOnlyDictionary<string, string> Protected { get; init; }

    /// <summary>The size of deleted files that a versioned bucket keeps as noncurrent versions. Then nothing is freed.</summary>
    public long RetainedBytes { get; init; }
}

/// <summary>
/// Mark and sweep for a repository: removes the snapshots that the retention policy does not keep, and then the files that no
/// remaining snapshot refers to. Invariant: every listed snapshot can be restored after each step, so a prune may be killed at
/// any time. It needs no key. Single use.
/// </summary>
/// <param name="repository">Its summary has the rules for concurrent runs.</param>
/// <param name="time">The clock for the age of claims.</param>
/// <param name="isDry">True for a dry run, which changes nothing.</param>
public sealed class RepositoryPrune(Repository repository, TimeProvider time, bool isDry = false)
{
    /// <summary>A claim that is older belongs to a run that has crashed or given up.</summary>
    internal static readonly TimeSpan ClaimAgeMax = TimeSpan.FromHours(1);

    // A pack is compacted once this share of it is unused.
    private const double UnusedShareMax = 0.2;

    private readonly Dictionary<string, SlotSet> _usedSlots = [];
    private readonly List<string> _damaged = [];
    private readonly Dictionary<string, string> _protected = [];
    private long _deletedBytes, _writtenBytes;

    /// <summary>True to release the snapshots of <see cref="SnapshotPins"/> to the retention policy.</summary>
    public bool Unpins { get; init; }

    /// <exception cref="RepositoryException">A backup is about to commit, or a snapshot that must be kept is damaged.</exception>
    public async Task<PruneResult> RunAsync(SnapshotRetention rule, CancellationToken cancel)
    {
        List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
        long newest = Repository.NewestOf(names);
        StoredFile[] claims = await ListUpToAsync(RepositoryNames.Claims, newest, cancel).ConfigureAwait(false);
        RequireNoOpenClaim(claims, names);
        StoredFile[] tables = await ListUpToAsync(RepositoryNames.Tables, newest, cancel).ConfigureAwait(false);
        (SnapshotManifest[] kept, SnapshotManifest[] removed) = await PlanAsync(names, rule, tables, cancel)
            .ConfigureAwait(false);

        // Manifests are deleted before the files that they refer to.
        await DeleteAsync(claims, cancel).ConfigureAwait(false);
        await DeleteAsync(
            removed.Select(manifest => new StoredFile(RepositoryNames.Snapshots + manifest.Name, 0, default)), cancel)
            .ConfigureAwait(false);
        await DeleteUpToAsync(RepositoryNames.Progress, newest, cancel).ConfigureAwait(false);
        await DeleteUpToAsync(RepositoryNames.Sizes, newest - 1, cancel).ConfigureAwait(false);
        await DeleteAsync(tables.ExceptBy(kept.SelectMany(TablesOf), file => file.Name), cancel).ConfigureAwait(false);
        await SweepPacksAsync(newest, cancel).ConfigureAwait(false);
        if (Unpins)
            await DeleteUpToAsync(RepositoryNames.Pins, newest, cancel).ConfigureAwait(false);
        long newestToken = Repository.NewestOf(
            await repository.RunsInAsync(RepositoryNames.Owners, cancel).ConfigureAwait(false));
        await DeleteUpToAsync(RepositoryNames.Owners, newestToken - 1, cancel).ConfigureAwait(false);

        bool retains = _deletedBytes > 0 && await repository.Files.KeepsDeletedAsync(cancel).ConfigureAwait(false);
        return new PruneResult(kept, removed, retains ? 0 : _deletedBytes - _writtenBytes, _damaged)
        {
            Protected = _protected,
            RetainedBytes = retains ? _deletedBytes : 0,
        };
    }

    private static IEnumerable<string> TablesOf(SnapshotManifest manifest)
        => RepositoryNames.FilesOf(manifest.Tables).Select(file => file.Name);

    // A claim is open until its run has written the manifest.
    private void RequireNoOpenClaim(StoredFile[] claims, List<string> snapshots)
    {
        // A claim that a wrong clock has dated far ahead would block every prune until then.
        DateTimeOffset now = time.GetUtcNow();
        DateTimeOffset? lastOpen = claims
            .Where(claim => !snapshots.Contains(RepositoryNames.BaseName(claim.Name)) && claim.Written < now.AddDays(1))
            .Max(claim => (DateTimeOffset?)claim.Written);
        if (lastOpen + ClaimAgeMax is { } expiry && expiry > now)
        {
            throw new RepositoryException(
                $"a backup may be committing its snapshot; prune when it has finished, or after {expiry:HH:mm} UTC");
        }
    }

    // Files with a higher number belong to a run that is in progress, or to one that the next run will resume.
    private async Task<StoredFile[]> ListUpToAsync(string directory, long number, CancellationToken cancel)
        => [.. (await repository.ListAsync(directory, cancel).ConfigureAwait(false))
            .Where(file => RepositoryNames.NumberOf(file.Name) <= number)];

    private async Task DeleteUpToAsync(string directory, long number, CancellationToken cancel)
        => await DeleteAsync(await ListUpToAsync(directory, number, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);

    private async Task SweepPacksAsync(long newest, CancellationToken cancel)
    {
        StoredFile[] files = await ListUpToAsync(RepositoryNames.Packs, newest, cancel).ConfigureAwait(false);
        foreach (IGrouping<string, StoredFile> pack in files.GroupBy(file => RepositoryNames.PackOf(file.Name) ?? ""))
        {
            if (_usedSlots.TryGetValue(pack.Key, out SlotSet? use))
                await CompactAsync(pack, use, cancel).ConfigureAwait(false);
            else
                await DeleteAsync(pack, cancel).ConfigureAwait(false);
        }
    }

    private async Task<(SnapshotManifest[] Kept, SnapshotManifest[] Removed)> PlanAsync(
        List<string> names, SnapshotRetention rule, StoredFile[] tables, CancellationToken cancel)
    {
        try
        {
            List<SnapshotManifest> manifests = [];
            foreach (string name in names)
                manifests.Add(await repository.ManifestAsync(name, cancel).ConfigureAwait(false));
            HashSet<string> kept = await ChooseAsync(manifests, rule, cancel).ConfigureAwait(false);
            ILookup<bool, SnapshotManifest> isKept = manifests.ToLookup(manifest => kept.Contains(manifest.Name));

            // A damaged snapshot must not displace older ones that are intact.
            if (isKept[true].SelectMany(TablesOf).Except(tables.Select(file => file.Name)).FirstOrDefault() is { } missing)
                throw Repository.Missing(repository.Files, missing);
            foreach (SnapshotManifest manifest in isKept[true])
                await MarkUsedSlotsAsync(manifest, cancel).ConfigureAwait(false);
            return ([.. isKept[true]], [.. isKept[false]]);
        }
        catch (InvalidDataException error)
        {
            throw new RepositoryException($"{error.Message}, so nothing was removed; find the damaged snapshots with "
                + $"'s3d admin backup verify', and move their files out of {RepositoryNames.Snapshots} "
                + "once a newer snapshot verifies");
        }
    }

    private async Task<HashSet<string>> ChooseAsync(
        List<SnapshotManifest> manifests, SnapshotRetention rule, CancellationToken cancel)
    {
        HashSet<string> pinned = Unpins ? [] : await new SnapshotPins(repository).PinnedAsync(cancel).ConfigureAwait(false);
        List<SnapshotManifest> unpinned = manifests.FindAll(manifest => !pinned.Contains(manifest.Name));
        HashSet<string> kept = rule.Choose(unpinned, time.GetUtcNow());
        Protect(pinned, "it is pinned, because it may have changes that a restore or rollback has lost (--unpin releases it)");
        Protect(
            unpinned.Where(manifest => manifest.IsComplete).TakeLast(1).Select(manifest => manifest.Name),
            "it is the newest complete snapshot");
        HashSet<string> needed = [.. kept];
        await new LastGoodSnapshots(repository).KeepAsync(manifests, needed, cancel).ConfigureAwait(false);
        Protect(needed, "it has data that is missing or damaged in the other snapshots");
        return kept;

        void Protect(IEnumerable<string> names, string why)
        {
            foreach (string name in names.Where(kept.Add))
                _protected[name] = why;
        }
    }

    private async Task MarkUsedSlotsAsync(SnapshotManifest manifest, CancellationToken cancel)
    {
        Table locations = Table.LocationsOf(repository.Files, manifest.Tables);
        await foreach (TableRow row in locations.ScanAsync(default, cancel).ConfigureAwait(false))
        {
            foreach (PackExtent extent in ManifestFormat.ReadLocation(row.Value.Span).Extents)
            {
                if (!_usedSlots.TryGetValue(extent.Pack, out SlotSet? use))
                    _usedSlots[extent.Pack] = use = new SlotSet();
                use.Add(extent);
            }
        }
    }

    // A pack has several files after a prune was killed, or ran concurrently with another. Each prune deletes only the files that
    // sort after an intact one, so two prunes never delete the file that the other has chosen.
    private async Task CompactAsync(IGrouping<string, StoredFile> pack, SlotSet use, CancellationToken cancel)
    {
        StoredFile[] files = [.. pack.OrderBy(file => file.Bytes).ThenBy(file => file.Name, StringComparer.Ordinal)];
        if (files is [var only] && !IsWasteful(only, use.Bytes))
            return;
        for (int at = 0; at < files.Length; at++)
        {
            if (await CopyUsedAsync(files[at], use, cancel).ConfigureAwait(false) is not { } compacted)
                continue;
            if (!IsWasteful(files[at], compacted.Length))
            {
                await DeleteAsync(files.Skip(at + 1), cancel).ConfigureAwait(false);
                return;
            }

            if (!isDry)
                await repository.Files.WriteAsync(RepositoryNames.Compacted(pack.Key), compacted, cancel).ConfigureAwait(false);
            _writtenBytes += compacted.Length;
            await DeleteAsync(files.Skip(at), cancel).ConfigureAwait(false);
            return;
        }

        _damaged.Add($"{repository.Name}/{files[0].Name}");
    }

    private static bool IsWasteful(StoredFile file, long usedBytes) => usedBytes < file.Bytes * (1 - UnusedShareMax);

    // A pack of only the used slots; null if one of them is missing or damaged in this file.
    private async Task<ReadOnlyMemory<byte>?> CopyUsedAsync(StoredFile file, SlotSet use, CancellationToken cancel)
    {
        if (await PackIndex.ReadWholeAsync(repository.Files, file, cancel).ConfigureAwait(false) is not var (index, bytes))
            return null;
        var compacted = new PackBuilder();
        foreach (int slot in use.Slots)
        {
            if (index.Find(slot) is not { } entry || !entry.Fits(bytes.AsSpan(entry.Offset, entry.Bytes)))
                return null;
            compacted.Add(entry.Key.Span, slot, bytes.AsSpan(entry.Offset, entry.Bytes));
        }

        return compacted.Finish();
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
