namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// A kept snapshot may list an object whose data it lacks or has only in a damaged pack. This finds the older snapshots that hold
/// the last good copy of such data, so that a prune keeps them too. It reads a pack only if the prune would delete a second copy
/// of the same object.
/// </summary>
internal sealed class LastGoodSnapshots(Repository repository)
{
    // Each open snapshot holds a block of each of its layers in memory.
    private const int CandidatesAtOnce = 16;

    private readonly RepositoryCheck _check = new(repository);

    /// <summary>Adds their names to <paramref name="kept"/>, preferring newer snapshots.</summary>
    /// <exception cref="InvalidDataException">A table of a kept snapshot is damaged.</exception>
    public async Task KeepAsync(IReadOnlyList<SnapshotManifest> manifests, HashSet<string> kept, CancellationToken cancel)
    {
        IEnumerable<SnapshotManifest> newestFirst = manifests.Reverse();
        foreach (SnapshotManifest[] candidates in newestFirst.Where(manifest => !kept.Contains(manifest.Name))
            .Chunk(CandidatesAtOnce))
        {
            List<Scan> scans = [.. newestFirst.Where(manifest => kept.Contains(manifest.Name)).Concat(candidates).Select(Open)];
            try
            {
                await CompareAsync([.. scans], kept, cancel).ConfigureAwait(false);
            }
            finally
            {
                foreach (Scan scan in scans)
                    await scan.Locations.DisposeAsync().ConfigureAwait(false);
            }
        }

        Scan Open(SnapshotManifest manifest)
            => new(
                manifest, new RowCursor(Table.LocationsOf(repository.Files, manifest.Tables).ScanAsync(default, cancel), cancel));
    }

    private static IEnumerable<int> PiecesOf(DataLocation location)
        => location.Extents.SelectMany(extent => Enumerable.Range(extent.Piece, extent.Count));

    private static async ValueTask<bool> AdvanceAsync(Scan scan, HashSet<string> kept)
    {
        try
        {
            await scan.Locations.NextAsync().ConfigureAwait(false);
            return scan.Locations.Row is not null;
        }
        catch (InvalidDataException) when (!kept.Contains(scan.Manifest.Name))
        {
            // A damaged snapshot must stay removable.
            return false;
        }
    }

    // A merge join of the location tables, which are all sorted by data id.
    private async Task CompareAsync(List<Scan> scans, HashSet<string> kept, CancellationToken cancel)
    {
        for (List<Scan> atLowestId = [.. scans]; ;)
        {
            foreach (Scan scan in atLowestId)
            {
                if (!await AdvanceAsync(scan, kept).ConfigureAwait(false))
                    scans.Remove(scan);
            }

            if (scans.TrueForAll(scan => kept.Contains(scan.Manifest.Name)))
                return;
            ReadOnlyMemory<byte> id = scans.Aggregate((a, b) => a.Row.CompareTo(b.Row.Key) <= 0 ? a : b).Row.Key;
            atLowestId = scans.FindAll(scan => scan.Row.CompareTo(id) == 0);
            foreach (Scan candidate in atLowestId.Where(scan => !kept.Contains(scan.Manifest.Name)))
            {
                List<Scan> keptScans = atLowestId.FindAll(scan => kept.Contains(scan.Manifest.Name));
                if (await HasLastCopyAsync(candidate, keptScans, cancel).ConfigureAwait(false))
                    kept.Add(candidate.Manifest.Name);
            }
        }
    }

    private async ValueTask<bool> HasLastCopyAsync(Scan candidate, List<Scan> kept, CancellationToken cancel)
    {
        if (kept.Count == 0 || kept.Exists(one => one.Row.Value.Span.SequenceEqual(candidate.Row.Value.Span)))
            return false;
        DataLocation location = ManifestFormat.ReadLocation(candidate.Row.Value.Span);
        foreach (Scan one in kept)
        {
            // A location does not say how many pieces the data has. Without the key, only the manifest or another location of
            // the same content can show that no piece is missing.
            DataLocation other = ManifestFormat.ReadLocation(one.Row.Value.Span);
            bool hasAllPieces = one.Manifest is { Unreadable: 0, GivenUp: 0 }
                || (other.Mark == location.Mark && !PiecesOf(location).Except(PiecesOf(other)).Any());
            if (hasAllPieces && await _check.IsIntactAsync(other, cancel).ConfigureAwait(false))
                return false;
        }

        return location.Extents.Count > 0 && await _check.IsIntactAsync(location, cancel).ConfigureAwait(false);
    }

    private sealed record Scan(SnapshotManifest Manifest, RowCursor Locations)
    {
        public TableRow Row => Locations.Row!.Value;
    }
}
