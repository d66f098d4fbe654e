using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Host.Features.Backups;

/// <summary>The state of all migrations, as far as it decides whether a backup is complete.</summary>
/// <param name="EndedMs">When the last migration finished; 0 if none has.</param>
/// <param name="IsListing">
/// True while a migration has not listed its source, so that a snapshot cannot count what it lacks.
/// </param>
internal readonly record struct MigrationSummary(long EndedMs, bool IsListing)
{
    public static async Task<MigrationSummary> ReadAsync(IObjectStore store, CancellationToken cancel)
    {
        MigrationSummary found = default;
        await foreach (QueryResult page in store.PagesAsync(new Query { ListMoves = new ListMoves() }, cancel))
        {
            foreach (MigrationRow move in page.Moves.Moves)
            {
                found = move.Move.Phase == MigrationPhase.Done
                    ? found with { EndedMs = Math.Max(found.EndedMs, move.EndedMs) }
                    : found with { IsListing = found.IsListing || (move.Scans == 0 && !move.Reconciled) };
            }
        }

        return found;
    }
}
