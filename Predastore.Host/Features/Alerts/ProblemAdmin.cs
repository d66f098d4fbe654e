using Microsoft.Extensions.Logging;
using Predastore.Actors.Alerts;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards;

namespace Predastore.Host.Features.Alerts;

/// <summary>The actions of the area <c>problem</c>. They work without a quorum.</summary>
internal sealed partial class ProblemAdmin(NodeContext context, Func<ulong> newId, TimeProvider time)
{
    private static readonly TimeSpan AcknowledgedMax = TimeSpan.FromDays(365);

    private readonly NodeProblems _problems = context.Node.Problems;

    public IEnumerable<AdminAction> Actions() =>
    [
        ProblemActions.List.By(ListAsync), ProblemActions.Acknowledge.By(AcknowledgeAsync),
        ProblemActions.History.By(HistoryAsync),
    ];

    private async Task<OpenProblems> ListAsync(CancellationToken cancel)
    {
        ClusterStatus status = await context.Status.GetAsync(cancel);
        return new OpenProblems(status.Health, status.Problems!);
    }

    private async Task<OpenProblems> AcknowledgeAsync(ProblemAcknowledgement asked, AdminCaller caller, CancellationToken cancel)
    {
        if (asked.Seconds is not { } seconds || seconds < 0 || seconds > AcknowledgedMax.TotalSeconds)
            throw new AdminException(AdminFault.Invalid, "A problem can be acknowledged for up to 365 days. 0 takes that back.");
        if (asked.Code == ProblemKinds.RewindUnlocking.Code)
            throw new AdminException(AdminFault.Refused, "It cannot be acknowledged, because it may reveal a stolen key.");
        if (asked.Code == ProblemKinds.ObjectsLost.Code)
        {
            throw new AdminException(
                AdminFault.Refused,
                "It cannot be acknowledged, because that would hide later losses. Restore or give up the objects.");
        }

        if (!_problems.IsShared)
            throw new AdminException(AdminFault.Refused, "That needs feature level 6. Run 's3d admin upgrade finish'.");
        ClusterStatus status = await context.Status.GetAsync(cancel);
        Problem[] chosen =
        [
            .. new Observation(status.Problems!, [], true).ByKey.Values
                .Where(one => one.Code == asked.Code && one.Subject == (asked.Subject ?? one.Subject)),
        ];
        if (chosen.Length == 0)
        {
            throw new AdminException(
                AdminFault.NotFound,
                $"There is no problem {asked.Code}{(asked.Subject is null ? "" : $" of {asked.Subject}")} now. "
                + "'s3d admin problem list' shows the codes and subjects.");
        }

        // The first exchange fetches the newest revisions, so that this change wins.
        await _problems.ShareAsync(cancel);
        DateTimeOffset now = time.GetUtcNow();
        _problems.Change(log => chosen.Aggregate(log, (known, problem) => Acknowledged(known, problem, now, seconds)));
        await _problems.ShareAsync(CancellationToken.None);
        LogAcknowledged(context.Log, caller.Name, asked.Code!, seconds);
        if (status.FeatureLevel is not null)
            await AdminAudit.WriteAsync(context.Node.Store, $"{asked.Code} for {DurationText.Format(seconds)}");
        return new OpenProblems(status.Health, _problems.WithTimes(chosen, now));
    }

    private ProblemLog Acknowledged(ProblemLog log, Problem problem, DateTimeOffset now, long seconds)
    {
        long nowMs = now.ToUnixTimeMilliseconds();
        if (log.FindOpen(problem.Code, problem.Subject) is null)
            log = log.With(log.Episodes.Append(Episode.Of(newId(), problem, nowMs)));
        return log.Change(
            one => one.IsOpen && (one.Code, one.Subject) == (problem.Code, problem.Subject),
            one => one.Acknowledgement = new Acknowledgement
            {
                Revision = (one.Acknowledgement?.Revision ?? 0) + 1,
                UntilMs = seconds == 0 ? 0 : nowMs + (seconds * 1000),
                Severity = problem.Severity,
            });
    }

    public async Task<ProblemHistory> HistoryAsync(ProblemPeriod asked, CancellationToken cancel)
    {
        await _problems.ShareAsync(cancel);
        long sinceMs = Math.Max(
            asked.Since?.ToUnixTimeMilliseconds() ?? 0, (time.GetUtcNow() - ProblemLogs.KeptFor).ToUnixTimeMilliseconds());
        return new ProblemHistory(
        [
            .. from one in _problems.Log.Episodes
               where !one.IsDuplicate && (one.IsOpen || one.EndedMs >= sinceMs)
                   && (asked.All || one.IsDue || one is { IsOpen: true, Text.Cause: "" })
               orderby one.SinceMs descending
               select new PastProblem(
                   one.ToProblem(), one.IsOpen ? null : TimeText.Clamp(one.EndedMs), [.. one.Sent.Select(sent => sent.Target)]),
        ]);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Caller} acknowledged the problem {Code} for {Seconds} s")]
    private static partial void LogAcknowledged(ILogger log, string caller, string code, long seconds);
}
