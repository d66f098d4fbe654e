using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Counts what was written before the cluster had usage rows. The leader only asks for each step. Every replica counts for itself when it applies
/// the step, so all get the same rows, whatever clients write meanwhile.
/// </summary>
public static class UsageCount
{
    // A step holds up the writes behind it, so it is short.
    private const uint StepRows = 1000;

    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LookAfter = TimeSpan.FromSeconds(1);

    /// <summary>Runs until everything is counted. Each step stores its cursor in the counters.</summary>
    public static Job JobOf(ILeaderRows rows) => new("count of usage", LookAfter, round => StepAsync(rows, round))
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.Zero,
        Tolerates = error => error is StoreException,
    };

    private static async Task StepAsync(ILeaderRows rows, JobRound round)
    {
        QueryResult? cluster = rows.Ask(new Query { GetCluster = new GetCluster() });
        round.IsLast = cluster is { Counters.IsAllCounted: true };
        if (cluster is null || round.IsLast)
            return;
        var step = new Command { CountUsage = new CountUsage { Limit = StepRows } };
        if (await rows.ProposeAsync(step, round.Cancel).ConfigureAwait(false) is { Code: ResultCode.ResultOk })
            round.Pause = StepPause;
    }
}
