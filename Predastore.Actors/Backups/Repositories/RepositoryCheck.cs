using System.Security.Cryptography;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Reads all files of snapshots and compares them with their checksums. It needs no key, and reads a file once.
/// </summary>
public sealed class RepositoryCheck(Repository repository)
{
    private readonly Dictionary<string, string?> _tableFaults = [];
    private readonly Dictionary<string, PackUse> _soundSlots = [];
    private ILookup<string?, StoredFile>? _packs;

    /// <summary>Of whole files.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>What is wrong with a snapshot; empty if nothing is.</summary>
    public async Task<IReadOnlyList<string>> FaultsAsync(string name, CancellationToken cancel)
    {
        List<string> faults = [];
        Dictionary<string, long> lacking = [];
        try
        {
            SnapshotManifest note = await repository.NoteAsync(name, cancel).ConfigureAwait(false);
            foreach ((string table, TableFile file) in RepositoryNames.FilesOf(note.Tables))
            {
                if (await FaultOfAsync(table, file, cancel).ConfigureAwait(false) is { } fault)
                    faults.Add(fault);
            }

            await foreach (
                TableRow row in Table.PlacesOf(repository.Files, note.Tables).ScanAsync(default, cancel).ConfigureAwait(false))
            {
                foreach (PackExtent extent in NoteFormat.ReadPlace(row.Value.Span).Extents)
                {
                    if (!await IsIntactAsync(extent, cancel).ConfigureAwait(false))
                        lacking[extent.Pack] = lacking.GetValueOrDefault(extent.Pack) + 1;
                }
            }
        }
        catch (InvalidDataException error)
        {
            faults.Add(error.Message);
        }

        return [.. faults.Distinct(), .. lacking.Select(pack =>
            $"{repository.Name}/{RepositoryNames.Packs}{pack.Key} is missing or damaged, "
            + $"which costs {pack.Value} objects or parts")];
    }

    /// <summary>True if every piece that a place names fits its checksum.</summary>
    internal ValueTask<bool> IsIntactAsync(DataLocation place, CancellationToken cancel)
        => place.Extents.ToAsyncEnumerable().AllAsync(IsIntactAsync, cancel);

    private async ValueTask<bool> IsIntactAsync(PackExtent extent, CancellationToken cancel)
        => Enumerable.Range(extent.Slot, extent.Count)
            .All((await SoundSlotsAsync(extent.Pack, cancel).ConfigureAwait(false)).Has);

    private async Task<string?> FaultOfAsync(string name, TableFile file, CancellationToken cancel)
    {
        if (_tableFaults.TryGetValue(name, out string? known))
            return known;
        byte[]? bytes = await repository.Files.ReadAsync(name, cancel).ConfigureAwait(false);
        ReadBytes += bytes?.Length ?? 0;
        return _tableFaults[name] = bytes is null ? Repository.Missing(repository.Files, name).Message
            : file.Sha256.Span.SequenceEqual(SHA256.HashData(bytes)) ? null : Repository.Damaged(repository.Files, name).Message;
    }

    private async ValueTask<PackUse> SoundSlotsAsync(string pack, CancellationToken cancel)
    {
        if (_soundSlots.TryGetValue(pack, out PackUse? known))
            return known;
        _packs ??= (await repository.ListAsync(RepositoryNames.Packs, cancel).ConfigureAwait(false))
            .ToLookup(file => RepositoryNames.PackOf(file.Name));
        var sound = new PackUse();
        await AddSoundAsync(_packs[pack], sound, cancel).ConfigureAwait(false);

        // A prune may have replaced the file since the listing.
        if (!sound.Slots.Any())
            await AddSoundAsync(await repository.ListAsync(RepositoryNames.Packs + pack, cancel).ConfigureAwait(false), sound,
                cancel).ConfigureAwait(false);
        return _soundSlots[pack] = sound;
    }

    private async Task AddSoundAsync(IEnumerable<StoredFile> files, PackUse sound, CancellationToken cancel)
    {
        foreach (StoredFile file in files.Where(file => RepositoryNames.PackOf(file.Name) is not null))
        {
            if (await PackIndex.ReadAsync(repository.Files, file, cancel).ConfigureAwait(false) is not { } index
                || await repository.Files.ReadAsync(file.Name, cancel).ConfigureAwait(false) is not { } bytes
                    || bytes.Length != file.Bytes)
                continue;
            ReadBytes += bytes.Length;
            foreach (PackEntry entry in index.Entries.Where(entry => entry.Fits(bytes.AsSpan(entry.Offset, entry.Bytes))))
                sound.Add(entry.Slot);
        }
    }
}
