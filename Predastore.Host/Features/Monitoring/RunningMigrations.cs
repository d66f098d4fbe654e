using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;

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

    /// <summary>One for each source that cannot be used.</summary>
    public static IEnumerable<Problem> Problems(Func<Query, QueryResult?> ask)
        => from moves in ByRemote(ask)
           where moves.Value.Exists(move => move.Error.Length > 0)
           let command = $"s3d admin migrate status --remote {moves.Key}"
           let message = $"The migration source {moves.Key} is unavailable, so its migration is stalled and requests that need "
               + $"it get 503: run '{command}'."
           select ProblemKinds.MigrationStalled.Of($"remote {moves.Key}", message) with { Command = command };
}
