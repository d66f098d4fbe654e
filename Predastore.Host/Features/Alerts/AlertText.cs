using System.Text;
using Predastore.Actors.Problems;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// The text of an alert. Users choose the names of objects, and other servers their error texts. Invariant: neither can add a
/// line, and in a chat neither can format, link or mention. Pure.
/// </summary>
internal static class AlertText
{
    // Discord takes 2,000 characters, and the others more.
    private const int ChatCharsMax = 1900, SameKindMax = 10, EffectsMax = 6, MailSubjectCharsMax = 150;
    private const string Cut = "\n[...] 's3d admin problem list' shows the rest.";

    public static string Title(IReadOnlyList<AlertedProblem> problems)
    {
        AlertedProblem first = problems[0];
        string lead = first.Event switch
        {
            "ended" => "Resolved",
            "reminder" => $"Still {first.Severity}",
            "worsened" => $"Now {first.Severity}",
            _ => char.ToUpperInvariant(first.Severity[0]) + first.Severity[1..],
        };
        return $"{lead}: {ProblemKinds.Of(first.Code).Title}" + (problems.Count > 1 ? $" (and {problems.Count - 1} more)" : "");
    }

    public static string Body(AlertMessage message, string? notice = null)
    {
        IEnumerable<string> paragraphs = message.Problems.GroupBy(one => (one.Code, IsOpen: one.Ended is null))
            .Select(same => same.Key.IsOpen ? Open([.. same]) : Listed([.. same], Ended)).Append(notice is null ? [] : [notice])
            .Append([$"Store {message.Cluster}, health {message.Health}, sent by {message.Sender}."])
            .Select(lines => string.Join('\n', lines.Select(SafeText.Line))).Where(paragraph => paragraph.Length > 0);
        return string.Join("\n\n", paragraphs);
    }

    public static string MailSubject(AlertMessage message) => ShortText.Cut(
        SafeText.Line($"[{message.Cluster}] {message.Title}{(message.Problems is [var first, ..] ? $": {first.Subject}" : "")}"),
        MailSubjectCharsMax);

    /// <summary>The text stands in a code block, which it cannot end.</summary>
    public static string Chat(AlertMessage message)
    {
        var text = new StringBuilder($"{message.Title}\n```\n");
        foreach (Rune rune in message.Text.EnumerateRunes())
        {
            if (text.Length > ChatCharsMax - Cut.Length)
                return text.Append(Cut).Append("\n```").ToString();
            text.Append(rune.Value switch
            {
                '&' => "&amp;",
                '<' => "&lt;",
                '>' => "&gt;",
                '`' => "\u02CB",
                '@' => "@\u200B",
                _ => rune.ToString(),
            });
        }

        return text.Append("\n```").ToString();
    }

    private static IEnumerable<string> Open(AlertedProblem[] same) =>
    [
        .. Listed(
            same, one => $"{one.Subject}: {one.Message} ({one.Code}, {one.Severity}, since {TimeText.FormatMinute(one.Since)})"),
        .. same[0].Effects.Take(EffectsMax).Select(effect => $"- {effect}"),
        $"What to do: {same[0].Advice}",
        .. same.Select(one => $"Next command: {one.Command}").Distinct().Take(SameKindMax),
        $"Manual: docs/{ManualPath(ProblemKinds.Of(same[0].Code))}",
    ];

    private static string Ended(AlertedProblem one) => $"{one.Subject}: resolved at {TimeText.FormatMinute(one.Ended!.Value)} "
        + $"({one.Code}, since {TimeText.FormatMinute(one.Since)}). It was: {one.Message}";

    private static IEnumerable<string> Listed(AlertedProblem[] same, Func<AlertedProblem, string> line)
        => same.Take(SameKindMax).Select(line)
            .Concat(same.Length > SameKindMax ? [$"And {same.Length - SameKindMax} more."] : []);

    private static string ManualPath(ProblemKind kind)
        => kind.Guide.StartsWith("../", StringComparison.Ordinal) ? kind.Guide[3..] : $"guides/{kind.Guide}";
}
