using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Host.Features.Backups;

/// <summary>The state of all migrations, as far as it decides whether a backup is due.</summary>
/// <param name="EndedMs">When the last migration finished; 0 if none has.</param>
internal readonly record struct MigrationSummary(long EndedMs)
{
    public static async Task<MigrationSummary> ReadAsync(IObjectStore store, CancellationToken cancel)
    {
        long endedMs = 0;
        await foreach (QueryResult page in store.PagesAsync(new Query { ListMoves = new ListMoves() }, cancel))
        {
            foreach (MigrationRow move in page.Moves.Moves.Where(move => move.Move.Phase == MigrationPhase.Done))
                endedMs = Math.Max(endedMs, move.EndedMs);
        }

        return new(endedMs);
    }
}
