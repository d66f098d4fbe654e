namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Finds the snapshots that a prune must keep because they have the last good copy of data that a kept snapshot lists. It reads
/// packs only where the prune would delete a second copy of the same object.
/// </summary>
internal sealed class LastCopies(Repository repository)
{
    // Each open snapshot holds a block of each of its layers in memory.
    private const int CandidatesAtOnce = 16;

    private readonly RepositoryCheck _check = new(repository);

    /// <summary>Adds their names to <paramref name="kept"/>, preferring newer snapshots.</summary>
    /// <exception cref="InvalidDataException">A table of a kept snapshot is damaged.</exception>
    public async Task KeepAsync(IReadOnlyList<SnapshotManifest> notes, HashSet<string> kept, CancellationToken cancel)
    {
        foreach (SnapshotManifest[] some in notes.Where(note => !kept.Contains(note.Name)).Reverse().Chunk(CandidatesAtOnce))
        {
            List<Scan> scans = [.. notes.Where(note => kept.Contains(note.Name)).Reverse().Concat(some).Select(note => new Scan(
                note, new RowCursor(Table.PlacesOf(repository.Files, note.Tables).ScanAsync(default, cancel), cancel)))];
            try
            {
                await CompareAsync([.. scans], kept, cancel).ConfigureAwait(false);
            }
            finally
            {
                foreach (Scan scan in scans)
                    await scan.Places.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static IEnumerable<int> PiecesOf(DataLocation place)
        => place.Extents.SelectMany(extent => Enumerable.Range(extent.Piece, extent.Count));

    private static async ValueTask<bool> AdvanceAsync(Scan scan, HashSet<string> kept)
    {
        try
        {
            await scan.Places.NextAsync().ConfigureAwait(false);
            return scan.Places.Row is not null;
        }
        catch (InvalidDataException) when (!kept.Contains(scan.Note.Name))
        {
            // A damaged snapshot must stay removable.
            return false;
        }
    }

    // All tables are sorted by data id. "same" are those that stand at the lowest one.
    private async Task CompareAsync(List<Scan> scans, HashSet<string> kept, CancellationToken cancel)
    {
        for (List<Scan> same = [.. scans]; ;)
        {
            foreach (Scan scan in same)
            {
                if (!await AdvanceAsync(scan, kept).ConfigureAwait(false))
                    scans.Remove(scan);
            }

            if (scans.TrueForAll(scan => kept.Contains(scan.Note.Name)))
                return;
            ReadOnlyMemory<byte> id = scans.Aggregate((a, b) => a.Row.CompareTo(b.Row.Key) <= 0 ? a : b).Row.Key;
            same = scans.FindAll(scan => scan.Row.CompareTo(id) == 0);
            foreach (Scan candidate in same.Where(scan => !kept.Contains(scan.Note.Name)))
            {
                if (await IsLastAsync(candidate, same.FindAll(one => kept.Contains(one.Note.Name)), cancel).ConfigureAwait(false))
                    kept.Add(candidate.Note.Name);
            }
        }
    }

    private async ValueTask<bool> IsLastAsync(Scan candidate, List<Scan> kept, CancellationToken cancel)
    {
        if (kept.Count == 0 || kept.Exists(one => one.Row.Value.Span.SequenceEqual(candidate.Row.Value.Span)))
            return false;
        DataLocation place = NoteFormat.ReadPlace(candidate.Row.Value.Span);
        foreach (Scan one in kept)
        {
            // Without the key, only the manifest or the same bytes elsewhere tell that no piece is missing at the end.
            DataLocation other = NoteFormat.ReadPlace(one.Row.Value.Span);
            if ((one.Note.Unreadable == 0 || (other.Mark == place.Mark && !PiecesOf(place).Except(PiecesOf(other)).Any()))
                && await _check.IsIntactAsync(other, cancel).ConfigureAwait(false))
                return false;
        }

        return place.Extents.Count > 0 && await _check.IsIntactAsync(place, cancel).ConfigureAwait(false);
    }

    private sealed record Scan(SnapshotManifest Note, RowCursor Places)
    {
        public TableRow Row => Places.Row!.Value;
    }
}
