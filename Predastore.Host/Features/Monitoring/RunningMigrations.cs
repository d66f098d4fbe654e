using Predastore.Actors.Metadata;

namespace Predastore.Host.Features.Monitoring;

/// <summary>The moves that run, as the leader's rows have them.</summary>
internal static class RunningMigrations
{
    /// <summary>The moves from each remote; nothing unless this node leads.</summary>
    /// <param name="ask">Answers null unless this node leads.</param>
    public static Dictionary<string, List<MigrationRow>> ByRemote(Func<Query, QueryResult?> ask)
    {
        Dictionary<string, List<MigrationRow>> moves = [];
        foreach (QueryResult? page in new Query { ListMoves = new ListMoves { Running = true } }.Pages(ask))
        {
            if (page?.Moves is not { } found)
                return [];
            foreach (string remote in found.Remotes.Select(one => one.Name).Concat(found.Moves.Select(one => one.Move.Remote)))
                moves.TryAdd(remote, []);
            foreach (MigrationRow move in found.Moves)
                moves[move.Move.Remote].Add(move);
        }

        return moves;
    }

    /// <summary>One line of the status for each old store that cannot be used.</summary>
    public static IEnumerable<string> Warnings(Func<Query, QueryResult?> ask) => ByRemote(ask)
        .Where(moves => moves.Value.Exists(move => move.Error.Length > 0))
        .Select(moves => $"The migration source {moves.Key} is unavailable, so its migration is stalled and requests that need "
            + $"it get 503: run 's3d admin migrate status --remote {moves.Key}'.");
}
