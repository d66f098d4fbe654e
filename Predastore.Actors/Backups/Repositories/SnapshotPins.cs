using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// After a restore or rollback, the cluster has lost changes that only some of its snapshots still hold, and the retention policy
/// would soon expire those. So they are pinned before the cluster adds its next snapshot, and a prune keeps them until the
/// operator unpins them.
/// </summary>
public sealed class SnapshotPins(Repository repository)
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

    /// <summary>
    /// Pins the snapshots that may hold lost changes, if the cluster does not descend from the newest snapshot.
    /// </summary>
    internal async Task PinAsync(
        SnapshotManifest newest, ClusterRow cluster, ulong index, IBackupSource source, CancellationToken cancel)
    {
        (ulong Index, long RestoredMs)? saved = await PositionOfAsync(newest, source, cancel).ConfigureAwait(false);
        bool wasRestored = (saved?.RestoredMs ?? newest.BeganMs) < cluster.RestoredMs;
        bool wasRolledBack = saved is { } position && (position.Index > index || position.RestoredMs != cluster.RestoredMs);
        if (wasRestored)
            await PinAfterAsync(await LastIncludedAsync(cluster, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
        else if (wasRolledBack)
            await PinAfterAsync(0, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// The log index of a snapshot, and when its cluster was last restored. Null if the current master key cannot read it.
    /// </summary>
    internal async Task<(ulong Index, long RestoredMs)?> PositionOfAsync(
        SnapshotManifest manifest, IBackupSource source, CancellationToken cancel)
    {
        RowsKey key = await source.DeriveKeyAsync(manifest.Tables.Salt.Memory, cancel).ConfigureAwait(false);
        try
        {
            var snapshot = new OpenSnapshot(repository, manifest, key);
            return await snapshot.Rows.FindAsync(KeySchema.Cluster, cancel).ConfigureAwait(false) is { } row
                ? (snapshot.Index, ClusterRow.Parser.ParseFrom(row.Value.Span).RestoredMs) : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    // The last snapshot that the restored metadata includes. A clock may have been wrong, so stop at the first doubt.
    private async Task<long> LastIncludedAsync(ClusterRow cluster, CancellationToken cancel)
    {
        long included = 0;
        foreach (string name in await repository.NamesAsync(cancel).ConfigureAwait(false))
        {
            if (await repository.TryManifestAsync(name, cancel).ConfigureAwait(false) is not { } manifest
                || manifest.BeganMs > cluster.RestoredUntilMs)
                break;
            included = manifest.Number;
            if (manifest.BeganMs == cluster.RestoredUntilMs)
                break;
        }

        return included;
    }
}
