using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Counts the data rows by their shape, once after an upgrade and again when a disk has come to another host. The leader only
/// asks for each step, as in <see cref="UsageCount"/>.
/// </summary>
public static class ShapeCounting
{
    private const uint StepRows = 500;
    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(3);

    /// <summary>Each step stores its cursor in the counters.</summary>
    public static Job JobOf(ILeaderRows rows) => new("count of redundancy", LookInterval, round => StepAsync(rows, round))
    {
        Place = JobPlace.Leader,
        FirstPause = TimeSpan.FromSeconds(1),
        Tolerates = error => error is StoreException,
    };

    private static async Task StepAsync(ILeaderRows rows, JobRound round)
    {
        if (rows.Ask(new Query { GetCluster = new GetCluster { UseOf = 1 } })
            is not { Cluster.FeatureLevel: >= Feature.Shapes, Counters.HasAllShapes: false })
        {
            return;
        }

        var step = new Command { CountShapes = new CountShapes { Limit = StepRows } };
        if (await rows.ProposeAsync(step, round.Cancel).ConfigureAwait(false) is { Code: ResultCode.ResultOk })
            round.Pause = StepPause;
    }
}
