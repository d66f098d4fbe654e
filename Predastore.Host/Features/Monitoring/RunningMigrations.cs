using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Problems;
using Predastore.Http.Migration.Volume;
using Predastore.Shards;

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

    /// <summary>All nodes store the codes in the problem log. Older ones know a single kind for migrations.</summary>
    public static Problem AtLevel(Problem problem, uint level) => level >= Feature.Reclaim
        ? problem
        : problem with { Code = ProblemKinds.MigrationStalled.Code };

    /// <summary>One for each source that has changed, or cannot be used or deleted, and one if the rest does not fit.</summary>
    public static IEnumerable<Problem> Problems(Func<Query, QueryResult?> ask, SpacePlan? plan)
    {
        Dictionary<string, List<MigrationRow>> all = ByRemote(ask);
        foreach ((string remote, List<MigrationRow> moves) in all)
        {
            string command = $"s3d admin migrate status --remote {remote}";
            if (moves.Count(move => move.IsPaused) is > 0 and int paused)
            {
                yield return ProblemKinds.MigrationPaused.Of(
                    $"changed source {remote}", $"The source {remote} has changed or lost its data, so the migration of "
                        + $"{Plural.Count(paused, "bucket")} is paused: run '{command}'.") with
                { Command = command };
            }

            string? message = moves.Exists(move => move is { IsSourceUnusable: true, IsPaused: false })
                ? $"The migration source {remote} is unavailable, so its migration is stalled and requests that need it get 503"
                : moves.Exists(move => move is { Move.Phase: MigrationPhase.CutOver, Reclaim.Waits.Length: > 0 })
                ? $"Migrated keys cannot be deleted at the source {remote} now"
                : null;
            if (message is not null)
                yield return ProblemKinds.MigrationStalled.Of($"remote {remote}", $"{message}: run '{command}'.") with
                {
                    Command = command
                };
        }

        // A takeover is expected not to fit until its consent.
        MigrationRow[] running = [.. all.Values.SelectMany(moves => moves).Where(move => move.RemoteVersions > 0)];
        bool isIntended =
            running.All(move => move.Reclaim?.Consent is not null || move is { Move.Remote: VolumeImport.Remote, Finish: false });
        if (running.Length > 0 && plan?.Describe(isIntended) is { } tooLarge)
            yield return ProblemKinds.MigrationTooLarge.Of("migrations", tooLarge);
    }
}
