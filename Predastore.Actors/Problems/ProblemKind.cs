namespace Predastore.Actors.Problems;

/// <summary>
/// One row of <see cref="ProblemKinds"/>. The row gives a problem its metric series, its alert rule and its entry in the
/// troubleshooting page.
/// </summary>
/// <param name="Code">Never changes, because scripts and alert rules use it.</param>
/// <param name="Severity">The usual one. A single problem may have another.</param>
/// <param name="Title">What is wrong, without names.</param>
/// <param name="Advice">What to do. It must be enough for somebody who has only the alert.</param>
/// <param name="Command">The next command, unless a problem names its own.</param>
/// <param name="Guide">The section of the manual, relative to <c>docs/guides</c>.</param>
public sealed record ProblemKind(string Code, string Severity, string Title, string Advice, string Command, string Guide)
{
    /// <summary>How long a problem must last before it sends an alert. The default outlasts the restart of a node.</summary>
    public TimeSpan Delay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The kinds that explain a problem of this kind, while the cluster has one of them.</summary>
    public IReadOnlyList<ProblemKind> Causes { get; init; } = [];

    /// <summary>The name of its alert rule in Prometheus. Set it only to keep the name of a released rule.</summary>
    public string AlertName
    {
        get => field ?? "Predastore" + string.Concat(Code.Split('-').Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
        init;
    }

    /// <summary>A problem of the whole cluster, or of a part that belongs to no node.</summary>
    public Problem Of(string subject, string message) => new(Code, Severity, subject, message, Command) { Advice = Advice };

    /// <summary>A problem of the node that reports it. The status puts the name of the host before the subject.</summary>
    /// <param name="message">Reads as the rest of a sentence that begins with "Node 1: ".</param>
    /// <param name="part">A file or a job of the node; empty for the node itself.</param>
    public Problem OfThisNode(string message, string part = "") => Of(part, message) with { Node = 0 };

    /// <summary>One problem of this node for each message that is not null.</summary>
    public IEnumerable<Problem> OfThisNode(IEnumerable<string?> messages)
        => messages.OfType<string>().Select(message => OfThisNode(message));
}
