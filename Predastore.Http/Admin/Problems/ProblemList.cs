using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;

namespace Predastore.Http.Admin.Problems;

/// <summary>
/// Completes the problems of a status. One failure shows as several problems: an offline host also lacks a voter and its disks.
/// Each effect names its cause, and the cause is as severe as its worst effect, so one line can stand for the failure. Pure.
/// </summary>
public static class ProblemList
{
    /// <summary>The status with these problems and those that its figures show. Its warnings are their messages.</summary>
    public static ClusterStatus With(ClusterStatus status, IEnumerable<Problem> raised)
    {
        List<Problem> all = [.. raised];
        int told = all.Count;
        foreach (Problem found in AvailabilityProblems.Of(status))
        {
            // The node has seen more than the figures, so its message is the better one.
            int at = all.FindIndex(0, told, one => (one.Code, one.Subject) == (found.Code, found.Subject));
            if (at < 0)
                all.Add(found);
            else
                all[at] = all[at] with { Severity = Severity.Worst([all[at].Severity, found.Severity]) };
        }

        return status with
        {
            Warnings = [.. all.Where(one => one.Severity != Severity.Notice).Select(one => one.Message).Distinct()],
            Problems = [.. Ordered(Explained(status, [.. all.Distinct()]))],
        };
    }

    /// <summary>The status of any version with its problems, and with those that the client has found itself.</summary>
    public static ClusterStatus Completed(ClusterStatus status, IReadOnlyList<Problem> own)
    {
        ClusterStatus known = status.Problems is null ? With(status, OfOlderVersion(status)) : status;
        return status with
        {
            Warnings = [.. (status.Warnings.Count > 0 ? status : known).Warnings, .. own.Select(one => one.Message)],
            Problems = [.. Ordered(known.Problems!.Concat(own))],
        };
    }

    /// <summary>The worst first, and a cause before its effects.</summary>
    public static IEnumerable<Problem> Ordered(IEnumerable<Problem> problems)
        => problems.OrderByDescending(one => Severity.Rank(one.Severity)).ThenBy(one => one.Cause is not null);

    /// <summary>The problems that one problem explains, also through others.</summary>
    public static IEnumerable<Problem> EffectsOf(Problem cause, IEnumerable<Problem> all)
        => all.Where(one => one.Cause is not null
            && (one.Cause == cause.Code || ProblemKinds.Of(one.Code).Causes.Any(kind => kind.Code == cause.Code)));

    // It usually warns about its failing jobs itself, and then the job is not named twice.
    private static IEnumerable<Problem> OfOlderVersion(ClusterStatus status)
    {
        IEnumerable<string> jobs = from node in status.Nodes
                                   from job in node.Jobs ?? []
                                   where job.State == JobState.Failing && !status.Warnings.Any(
                                       warning => warning.Contains(job.Name, StringComparison.Ordinal)
                                           && warning.Contains(job.LastFault ?? "", StringComparison.Ordinal))
                                   select $"Node {node.Node}: the job '{job.Name}' is failing: {job.LastFault}.";
        return status.Warnings.Except(AvailabilityProblems.Of(status).Select(one => one.Message)).Concat(jobs)
            .Select(text => ProblemKinds.Other.Of(ProblemKinds.OfCluster, text) with { Advice = "" });
    }

    private static Problem[] Explained(ClusterStatus status, Problem[] all)
    {
        ILookup<string, uint?> codes = all.ToLookup(one => one.Code, one => one.Node);
        Problem[] linked = [.. all.Select(one => one with { Cause = CauseOf(one) })];

        // Twice, for the effects of a host that is offline for its maintenance.
        return Raised(Raised(linked));

        string? CauseOf(Problem one) => one.Code == ProblemKinds.HostOffline.Code && codes.Contains(ProblemKinds.Maintenance.Code)
            && status.Nodes.Any(node => node.Node == one.Node && node.MaintenanceUntil is not null)
            ? ProblemKinds.Maintenance.Code
            : ProblemKinds.Of(one.Code).Causes.Select(kind => kind.Code).FirstOrDefault(code => Explains(code, one));

        // A disk stops only the replica of its own host. Any other is a second failure, and needs an alert of its own.
        bool Explains(string code, Problem one)
            => one.Code == ProblemKinds.ReplicaFailed.Code && code == ProblemKinds.DiskFailed.Code
                ? codes[code].Contains(one.Node)
                : codes.Contains(code);
    }

    private static Problem[] Raised(Problem[] all) =>
    [
        .. all.Select(one => one with { Severity = Severity.Worst(EffectsOf(one, all).Append(one).Select(it => it.Severity)) }),
    ];
}
