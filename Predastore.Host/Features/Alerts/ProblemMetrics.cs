using System.Diagnostics.Metrics;
using Predastore.Actors.Alerts;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;

namespace Predastore.Host.Features.Alerts;

/// <summary>The series of the problems. Only the watching node has them, from its last look at the status.</summary>
internal static class ProblemMetrics
{
    public static void AddTo(Meter meter, Func<Watched?> last, NodeProblems problems, TimeProvider time)
    {
        meter.CreateObservableGauge(
            "predastore.health",
            () => last() is { } now ? [new Measurement<int>(ClusterHealth.Rank(now.Health))] : None,
            null, "The health of the cluster: 0 ok, 1 warning, 2 degraded, 3 critical, 4 down.");
        meter.CreateObservableGauge(
            "predastore.problems", () => last() is { } now ? Counts(now.Seen) : None, null,
            "The subjects that have a problem with this code.");
        meter.CreateObservableGauge(
            "predastore.problem.alerting",
            () => last() is { } now ? Alerting(now.Seen, problems.Log, time.GetUtcNow().ToUnixTimeMilliseconds()) : None, null,
            "1 once a problem has lasted for its delay, unless it is acknowledged or the effect of another problem.");
    }

    private static IEnumerable<Measurement<int>> None => [];

    private static IEnumerable<Measurement<int>> Counts(Observation seen) => ProblemKinds.All.Select(kind => new Measurement<int>(
        seen.ByKey.Keys.Count(key => ProblemKinds.Of(key.Code) == kind), new KeyValuePair<string, object?>("code", kind.Code)));

    private static IEnumerable<Measurement<int>> Alerting(Observation seen, ProblemLog log, long nowMs)
        => from problem in seen.ByKey.Values
           let isAlerting = log.FindOpen(problem.Code, problem.Subject) is { } open && AlertPlan.IsAlerting(open, problem, nowMs)
           select new Measurement<int>(isAlerting ? 1 : 0, new("code", problem.Code), new("subject", problem.Subject));
}
