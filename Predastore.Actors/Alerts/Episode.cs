using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Alerts;

/// <content>An episode and its problem.</content>
public sealed partial class Episode
{
    private const int MessageCharsMax = 800;

    public bool IsOpen => EndedMs == 0;

    public static Episode Of(ulong id, Problem problem, long nowMs) => new()
    {
        Id = id,
        Code = problem.Code,
        Subject = problem.Subject,
        SinceMs = problem.Since?.ToUnixTimeMilliseconds() ?? nowMs,
        Text = TextOf(problem, before: null),
    };

    /// <summary>Null unless an acknowledgement covers this severity now.</summary>
    public DateTimeOffset? AcknowledgedUntil(string severity, long nowMs) => Acknowledgement is { } given && given.UntilMs > nowMs
        && Severity.Rank(severity) <= Severity.Rank(given.Severity) ? TimeText.Clamp(given.UntilMs) : null;

    /// <summary>The problem as it was last recorded.</summary>
    public Problem ToProblem() => new(Code, Text.Severity, Subject, Text.Message, Text.Command)
    {
        Advice = ProblemKinds.Of(Code).Advice,
        Node = Text.Node > 0 ? Text.Node : null,
        Cause = Text.Cause.Length > 0 ? Text.Cause : null,
        Since = TimeText.Clamp(SinceMs),
    };

    /// <summary>Null if the target has got no message about it.</summary>
    public SentAlert? SentTo(string target) => Sent.FirstOrDefault(one => one.Target == target);

    internal static EpisodeText TextOf(Problem problem, EpisodeText? before) => new()
    {
        Revision = before is null ? 0 : before.Revision + 1,
        Extent = problem.Extent,
        Rises = (before?.Rises ?? 0) + (before is { Extent: > 0 } && problem.Extent > before.Extent ? 1u : 0u),
        Severity = problem.Severity,
        Message = ShortText.Cut(problem.Message, MessageCharsMax),
        Command = problem.Command,
        Node = problem.Node ?? 0,
        Cause = problem.Cause ?? "",
    };
}
