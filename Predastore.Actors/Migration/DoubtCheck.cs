using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>
/// Asks the source again about the versions that it could not vouch for, because a drive may have returned. It finds them in the
/// report, and so need not read all pending fetches.
/// </summary>
internal sealed class DoubtCheck(MigrationMetadata metadata, KeyScan scan, TimeProvider time)
{
    private const long PauseMinMs = 10_000, PauseMsPerVersion = 50;

    private readonly Dictionary<ulong, (long At, uint Asks)> _checked = [];

    public bool IsDue(MigrationRow migration)
    {
        // A migration that began below the level can get doubts afterwards, and counts them only among its failing versions.
        long count = migration.Sizes?.Doubtful ?? (metadata.Store.FeatureLevel >= Feature.Reclaim ? migration.Failing : 0);
        if (count == 0 || migration is not { Reconciled: true, IsPaused: false, Move.Phase: MigrationPhase.CutOver })
        {
            _checked.Remove(migration.Move.Id);
            return false;
        }

        return !_checked.TryGetValue(migration.Move.Id, out (long At, uint Asks) last) || last.Asks != migration.Asks
            || time.GetElapsedTime(last.At).TotalMilliseconds >= Math.Max(PauseMinMs, count * PauseMsPerVersion);
    }

    public async Task RunAsync(MigrationRow migration, CancellationToken cancel)
    {
        var query = new Query { ListMoveNotes = new ListMoveNotes { Bucket = migration.Bucket, Limit = KeyScan.PageRows } };
        await foreach (QueryResult page in metadata.Store.PagesAsync(query, cancel).ConfigureAwait(false))
        {
            if (metadata.SourceOf(page) is not { Phase: MigrationPhase.CutOver } source)
                return;
            foreach (string[] keys in page.Moves.Notes.Where(note => note.Kind == NoteKind.NoteUnreadable)
                .Select(note => note.Key).Distinct().Chunk(KeyScan.KeysAtOnce))
            {
                await Task.WhenAll(keys.Select(key => scan.ImportKeyAsync(source, new ListedVersion { Key = key }, cancel)))
                    .ConfigureAwait(false);
            }
        }

        _checked[migration.Move.Id] = (time.GetTimestamp(), migration.Asks);
    }
}
