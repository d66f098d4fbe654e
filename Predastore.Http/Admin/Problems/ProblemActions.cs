using System.Text.Json.Serialization;
using Predastore.Actors.Problems;

namespace Predastore.Http.Admin.Problems;

/// <summary>The problems of a cluster, now and in the past.</summary>
public static class ProblemActions
{
    public static readonly AdminContract<NoArguments, OpenProblems> List = new(
        "problem/list", AdminEffect.Reads, NoArguments.Form, ProblemJson.Default.OpenProblems,
        "List what is wrong now, with what to do about it.")
    { Needs = ["admin:ServerInfo"], Examples = ["problem list"] };

    public static readonly AdminContract<ProblemAcknowledgement, OpenProblems> Acknowledge = new(
        "problem/acknowledge", AdminEffect.Changes, ProblemJson.Default.ProblemAcknowledgement, ProblemJson.Default.OpenProblems,
        "Stop the alerts about a problem for a time. It alerts again if it gets worse, and still counts for the health.")
    {
        Needs = ["admin:ManageNodes"],
        UnderLock = LockRule.Allowed,
        MayChangeNothing = true,
        Flags =
        [
            new("--code CODE", "The code of the problem, such as disk-failed.") { IsRequired = true },
            new("--subject NAME", "Only the problem of this subject. Default: all with that code.") { RefusesEmpty = true },
        ],
        Examples = ["problem acknowledge --code disk-failed --subject host2:/mnt/disk2 --for 3d"],
    };

    public static readonly AdminContract<ProblemPeriod, ProblemHistory> History = new(
        "problem/history", AdminEffect.Reads, ProblemJson.Default.ProblemPeriod, ProblemJson.Default.ProblemHistory,
        "List the problems of the last 30 days, the newest first.")
    {
        Needs = ["admin:ServerInfo"],
        Flags =
        [
            new("--since WHEN", "Only problems that lasted until then or longer: an age such as 2h, or a time."),
            new("--all", "Also list the effects of other problems, and problems that passed before they sent an alert."),
        ],
        Examples = ["problem history --since 7d"],
    };

    internal static AdminContract[] All => [List, Acknowledge, History];
}

/// <summary>Problems that exist now, the worst first.</summary>
/// <param name="Health">The health of the cluster, as in the status.</param>
public sealed record OpenProblems(string Health, IReadOnlyList<Problem> Problems);

/// <summary>Acknowledges the problems with a code.</summary>
/// <param name="Subject">Null for all subjects.</param>
/// <param name="Seconds">For how long; 0 takes an acknowledgement back.</param>
public sealed record ProblemAcknowledgement(string? Code = null, string? Subject = null, long? Seconds = null);

/// <summary>Selects past problems.</summary>
/// <param name="Since">Omits those that ended before this time.</param>
/// <param name="All">Includes the effects of other problems, and problems that passed before they sent an alert.</param>
public sealed record ProblemPeriod(DateTimeOffset? Since = null, bool All = false);

/// <summary>The problems of up to 30 days, the newest first.</summary>
public sealed record ProblemHistory(IReadOnlyList<PastProblem> Problems);

/// <summary>A problem from its start to its end.</summary>
/// <param name="Problem">As it was when it sent its alert, or at its worst.</param>
/// <param name="Ended">Null while it lasts.</param>
/// <param name="SentTo">The alert targets that have accepted a message about it.</param>
public sealed record PastProblem(Problem Problem, DateTimeOffset? Ended, IReadOnlyList<string> SentTo);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(OpenProblems))]
[JsonSerializable(typeof(ProblemAcknowledgement))]
[JsonSerializable(typeof(ProblemPeriod))]
[JsonSerializable(typeof(ProblemHistory))]
public sealed partial class ProblemJson : JsonSerializerContext;
