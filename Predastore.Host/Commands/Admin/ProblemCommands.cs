using System.CommandLine;
using Predastore.Actors.Problems;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Problems;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin problem</c>: what is wrong now, and what was.</summary>
internal static class ProblemCommands
{
    public static Command Create(CommandContext context) => new("problem", "List and acknowledge problems, and show past ones.")
    {
        context.Verb(ProblemActions.List, ShowOpen),
        Acknowledge(context),
        context.Verb(ProblemActions.History, ShowPast),
    };

    private static Command Acknowledge(CommandContext context)
    {
        Option<TimeSpan?> length = DurationOption.Create("--for", "How long, like 4h or 7d. 0s takes it back.", daysMax: 365);
        length.Required = true;
        return context.Verb(ProblemActions.Acknowledge, ShowAcknowledged, verb => verb with
        {
            Options = [length],
            Adjust = (flags, request)
                => request with { Seconds = (long)Math.Ceiling(flags.GetValue(length)!.Value.TotalSeconds) },
        });
    }

    private static void ShowOpen(IAnsiConsole console, OpenProblems open)
    {
        console.WriteLine($"health: {open.Health}");
        if (open.Problems.Count == 0)
            console.WriteLine("There are no problems.");
        foreach (Problem problem in open.Problems)
        {
            string[] steps = problem.Cause is { } cause
                ? [$"Part of: {cause}"]
                : [$"What to do: {problem.Advice}", $"Next command: {problem.Command}"];
            console.WriteLine();
            console.WriteLine(
                SafeText.Line($"{problem.Code} of {problem.Subject}: {problem.Severity}{ProblemLines.Times(problem)}"));
            foreach (string line in steps.Prepend(problem.Message))
                console.WriteLine($"  {SafeText.Line(line)}");
        }
    }

    private static void ShowAcknowledged(IAnsiConsole console, OpenProblems changed)
    {
        foreach (Problem problem in changed.Problems)
        {
            console.WriteLine(SafeText.Line($"{problem.Code} of {problem.Subject} " + (problem.AcknowledgedUntil is { } until
                ? $"sends no alert until {TimeText.FormatMinute(until)}, unless it gets worse."
                : "sends alerts again.")));
        }
    }

    private static void ShowPast(IAnsiConsole console, ProblemHistory history)
    {
        Table table = Tables.New("Since", "Ended", "Severity", "Code").AddColumn("Subject").AddColumn("Sent to");
        foreach ((Problem problem, DateTimeOffset? ended, IReadOnlyList<string> sentTo) in history.Problems)
        {
            Tables.Row(
                table, TimeText.FormatMinute(problem.Since!.Value), ended is { } end ? TimeText.FormatMinute(end) : "not yet",
                problem.Severity, problem.Code, SafeText.Line(problem.Subject), string.Join(", ", sentTo));
        }

        console.Write(history.Problems.Count > 0 ? table : new Text("There were no problems in that time.\n"));
    }
}
