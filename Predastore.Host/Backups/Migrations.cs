using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Host.Backups;

/// <summary>What the migrations from other stores mean for backups.</summary>
/// <param name="EndedMs">When the last one ended; 0 if none has.</param>
/// <param name="IsListing">True while one has not listed its source, so that a snapshot cannot count what it lacks.</param>
internal readonly record struct Migrations(long EndedMs, bool IsListing)
{
    public static async Task<Migrations> ReadAsync(IObjectStore store, CancellationToken cancel)
    {
        Migrations found = default;
        for (ByteString? after = ByteString.Empty; after is not null;)
        {
            QueryResult page = await store.QueryAsync(new Query { ListMoves = new ListMoves { After = after } }, cancel);
            foreach (MigrationRow move in page.Moves.Moves)
            {
                found = move.Move.Phase == MigrationPhase.Done
                    ? found with { EndedMs = Math.Max(found.EndedMs, move.EndedMs) }
                    : found with { IsListing = found.IsListing || (move.Scans == 0 && !move.Reconciled) };
            }

            after = page.Truncated ? page.NextCursor : null;
        }

        return found;
    }
}
