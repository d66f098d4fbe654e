using System.Security.Cryptography;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Verifies the files of snapshots against their checksums. It needs no key, and reads a file that snapshots share only once.
/// </summary>
public sealed class RepositoryCheck(Repository repository)
{
    private readonly Dictionary<string, string?> _tableFaults = [];
    private readonly Dictionary<string, SlotSet> _intactSlots = [];
    private ILookup<string?, StoredFile>? _packs;

    /// <summary>The total size of the files that were verified.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>One message for each missing or damaged file of a snapshot.</summary>
    public async Task<IReadOnlyList<string>> FaultsAsync(string name, CancellationToken cancel)
    {
        List<string> faults = [];
        Dictionary<string, long> damagedExtents = [];
        try
        {
            SnapshotManifest manifest = await repository.ManifestAsync(name, cancel).ConfigureAwait(false);
            foreach ((string table, TableFile file) in RepositoryNames.FilesOf(manifest.Tables))
            {
                if (await FaultOfAsync(table, file, cancel).ConfigureAwait(false) is { } fault)
                    faults.Add(fault);
            }

            Table locations = Table.LocationsOf(repository.Files, manifest.Tables);
            await foreach (TableRow row in locations.ScanAsync(default, cancel).ConfigureAwait(false))
            {
                foreach (PackExtent extent in ManifestFormat.ReadLocation(row.Value.Span).Extents)
                {
                    if (!await IsIntactAsync(extent, cancel).ConfigureAwait(false))
                        damagedExtents[extent.Pack] = damagedExtents.GetValueOrDefault(extent.Pack) + 1;
                }
            }
        }
        catch (InvalidDataException error)
        {
            faults.Add(error.Message);
        }

        return [.. faults.Distinct(), .. damagedExtents.Select(pack =>
            $"{repository.Name}/{RepositoryNames.Packs}{pack.Key} is missing or damaged, "
            + $"which affects {pack.Value} objects or parts")];
    }

    /// <summary>True if every piece of a location matches its checksum.</summary>
    internal ValueTask<bool> IsIntactAsync(DataLocation location, CancellationToken cancel)
        => location.Extents.ToAsyncEnumerable().AllAsync(IsIntactAsync, cancel);

    private async ValueTask<bool> IsIntactAsync(PackExtent extent, CancellationToken cancel)
        => Enumerable.Range(extent.Slot, extent.Count)
            .All((await IntactSlotsAsync(extent.Pack, cancel).ConfigureAwait(false)).Has);

    private async Task<string?> FaultOfAsync(string name, TableFile file, CancellationToken cancel)
    {
        if (_tableFaults.TryGetValue(name, out string? known))
            return known;
        byte[]? bytes = await repository.Files.ReadAsync(name, cancel).ConfigureAwait(false);
        ReadBytes += bytes?.Length ?? 0;
        return _tableFaults[name] = bytes switch
        {
            null => Repository.Missing(repository.Files, name).Message,
            _ when !file.Sha256.Span.SequenceEqual(SHA256.HashData(bytes)) => Repository.Damaged(repository.Files, name).Message,
            _ => null,
        };
    }

    /// <summary>Reads a whole pack, unless it has been read already.</summary>
    internal async ValueTask<SlotSet> IntactSlotsAsync(string pack, CancellationToken cancel)
    {
        if (_intactSlots.TryGetValue(pack, out SlotSet? known))
            return known;
        _packs ??= (await repository.ListAsync(RepositoryNames.Packs, cancel).ConfigureAwait(false))
            .ToLookup(file => RepositoryNames.PackOf(file.Name));
        var intact = new SlotSet();
        await AddIntactAsync(_packs[pack], intact, cancel).ConfigureAwait(false);

        // A prune may have replaced the file since the listing.
        if (!intact.Slots.Any())
        {
            List<StoredFile> current = await repository.ListAsync(RepositoryNames.Packs + pack, cancel).ConfigureAwait(false);
            await AddIntactAsync(current, intact, cancel).ConfigureAwait(false);
        }

        return _intactSlots[pack] = intact;
    }

    private async Task AddIntactAsync(IEnumerable<StoredFile> files, SlotSet intact, CancellationToken cancel)
    {
        foreach (StoredFile file in files.Where(file => RepositoryNames.PackOf(file.Name) is not null))
        {
            if (await PackIndex.ReadWholeAsync(repository.Files, file, cancel).ConfigureAwait(false) is not var (index, bytes))
                continue;
            ReadBytes += bytes.Length;
            foreach (PackEntry entry in index.Entries.Where(entry => entry.Fits(bytes.AsSpan(entry.Offset, entry.Bytes))))
                intact.Add(entry.Slot);
        }
    }
}
