using Predastore.Actors.Problems;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Client;

/// <summary>
/// The problems of a status in a terminal. An effect gets one line, and a cause also its code and the next step.
/// </summary>
internal static class ProblemLines
{
    public static void Write(IAnsiConsole console, IEnumerable<Problem> problems)
    {
        foreach (Problem problem in problems)
        {
            bool isNamed = problem.Node is null || problem.Message.Contains(problem.Subject, StringComparison.Ordinal);
            string line = SafeText.Line(isNamed ? problem.Message : $"{problem.Subject}: {problem.Message}");
            if (problem.Severity == Severity.Notice)
                console.WriteLine($"note: {line}");
            else
                console.MarkupLineInterpolated($"[yellow]! {line}[/]");
            if (problem.Cause is null && problem.Advice.Length > 0)
                console.WriteLine(SafeText.Line($"  {problem.Code}{Times(problem)}. Next: {problem.Command}"));
        }
    }

    public static string Times(Problem problem)
        => (problem.Since is { } since ? $" since {TimeText.FormatMinute(since)}" : "")
            + (problem.AcknowledgedUntil is { } until ? $", acknowledged until {TimeText.FormatMinute(until)}" : "");
}
