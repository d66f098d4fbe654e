using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// A restored or rolled-back store has forgotten changes that only its older snapshots still have. Those are pinned before it
/// adds one of its own, and a prune keeps them until the operator unpins them.
/// </summary>
public sealed class LostHistory(Repository repository)
{
    /// <summary>The names of the pinned snapshots.</summary>
    public async Task<HashSet<string>> PinnedAsync(CancellationToken cancel)
        => [.. await repository.RunsInAsync(RepositoryNames.Pins, cancel).ConfigureAwait(false)];

    /// <summary>Pins every snapshot with a higher number.</summary>
    internal async Task PinAfterAsync(long number, CancellationToken cancel)
    {
        HashSet<string> pinned = await PinnedAsync(cancel).ConfigureAwait(false);
        foreach (string name in await repository.NamesAsync(cancel).ConfigureAwait(false))
        {
            if (RepositoryNames.NumberOf(name) > number && !pinned.Contains(name))
                await repository.MarkAsync(RepositoryNames.Pins + name, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Pins what a store has forgotten, if it does not descend from the newest snapshot.</summary>
    internal async Task PinAsync(
        SnapshotManifest newest, ClusterRow cluster, ulong index, IBackupSource source, CancellationToken cancel)
    {
        (ulong Index, long RestoredMs)? saved = await StateOfAsync(newest, source, cancel).ConfigureAwait(false);
        if (saved is null ? newest.BeganMs < cluster.RestoredMs : saved.Value.RestoredMs < cluster.RestoredMs)
            await PinAfterAsync(await KnownAsync(cluster, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
        else if (saved is { } other && (other.Index > index || other.RestoredMs != cluster.RestoredMs))
            await PinAfterAsync(0, cancel).ConfigureAwait(false);
    }

    /// <summary>The log index of a snapshot, and when its store was restored. Null if the key in force cannot read it.</summary>
    internal async Task<(ulong Index, long RestoredMs)?> StateOfAsync(
        SnapshotManifest note, IBackupSource source, CancellationToken cancel)
    {
        RowsKey key = await source.KeyAsync(note.Tables.Salt.Memory, cancel).ConfigureAwait(false);
        try
        {
            var snapshot = new OpenSnapshot(repository, note, key);
            return await snapshot.Rows.FindAsync(KeySchema.Cluster, cancel).ConfigureAwait(false) is { } row
                ? (snapshot.Index, ClusterRow.Parser.ParseFrom(row.Value.Span).RestoredMs) : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    // The last snapshot that the restored metadata includes. A clock may have been wrong, so stop at the first doubt.
    private async Task<long> KnownAsync(ClusterRow cluster, CancellationToken cancel)
    {
        long known = 0;
        foreach (string name in await repository.NamesAsync(cancel).ConfigureAwait(false))
        {
            if (await repository.TryNoteAsync(name, cancel).ConfigureAwait(false) is not { } note
                || note.BeganMs > cluster.RestoredUntilMs)
                break;
            known = note.Number;
            if (note.BeganMs == cluster.RestoredUntilMs)
                break;
        }

        return known;
    }
}
