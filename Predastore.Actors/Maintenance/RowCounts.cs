using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Jobs that count or change all rows of a table. The leader only asks for each step. Every replica does the work itself when it
/// applies the step, so all get the same rows, whatever clients write meanwhile. The metadata keeps the cursor.
/// </summary>
public static class RowCounts
{
    // A step holds up the writes behind it, so it is short.
    private const uint UsageRows = 1000, ShapeRows = 500;

    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(25);

    /// <summary>Counts the usage of buckets once, and then ends.</summary>
    public static Job OfUsage(ILeaderRows rows) => JobOf(rows, "count of usage", TimeSpan.FromSeconds(1), (cluster, round) =>
    {
        round.IsLast = cluster is { Counters.IsAllCounted: true };
        return round.IsLast ? null : new Command { CountUsage = new CountUsage { Limit = UsageRows } };
    });

    /// <summary>Counts the data rows by their shape, after an upgrade and again when a disk has come to another host.</summary>
    public static Job OfShapes(ILeaderRows rows)
    {
        return JobOf(rows, "count of redundancy", TimeSpan.FromSeconds(3), Step) with { FirstPause = TimeSpan.FromSeconds(1) };

        static Command? Step(QueryResult cluster, JobRound round)
            => cluster is { Cluster.FeatureLevel: >= Feature.Shapes, Counters.HasAllShapes: false }
                ? new Command { CountShapes = new CountShapes { Limit = ShapeRows } }
                : null;
    }

    /// <summary>Resumes what commands have left for later ones, such as the index after an upgrade.</summary>
    public static Job OfTasks(ILeaderRows rows) => JobOf(rows, "changes of all buckets", TimeSpan.FromSeconds(1), (_, _)
        => rows.Ask(new Query { GetSite = new GetSite() }) is { Site.Row.Tasks.Count: > 0 } ? Command.ResumeTasks() : null);

    // nextStep returns null while there is nothing to count.
    private static Job JobOf(ILeaderRows rows, string name, TimeSpan pause, Func<QueryResult, JobRound, Command?> nextStep)
    {
        return new Job(name, JobEffects.None, pause, StepAsync)
        {
            Place = JobPlace.Leader,
            FirstPause = TimeSpan.Zero,
            Tolerates = error => error is StoreException,
        };

        async Task StepAsync(JobRound round)
        {
            if (rows.Ask(new Query { GetCluster = new GetCluster { UseOf = 1 } }) is { } cluster
                && nextStep(cluster, round) is { } step
                && await rows.ProposeAsync(step, round.Cancel).ConfigureAwait(false) is { Code: ResultCode.ResultOk })
            {
                round.Pause = StepPause;
            }
        }
    }
}
