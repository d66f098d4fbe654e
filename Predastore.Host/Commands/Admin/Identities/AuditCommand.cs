using System.CommandLine;
using System.Globalization;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin audit</c>: who changed rights and settings, a page at a time.</summary>
internal static class AuditCommand
{
    /// <summary>A border, and a space on each side of the text.</summary>
    private const int CellFrameWidth = 3;

    public static Command Create(CommandContext context) => context.Verb(IdentityActions.Audit, Show, verb => verb with
    {
        Adjust = (_, page) => page.Limit > 0 ? page : throw new StartupException("--limit must be 1 or more", ExitCode.Usage),
    });

    /// <summary>A squeezed table splits words, so a pipe gets the full width, and a narrow terminal gets a list.</summary>
    internal static void Show(IAnsiConsole console, AuditAnswer answer)
    {
        string[] titles = ["Time", "Who", "From", "Action", "What", "Number"];
        string[][] rows = [.. answer.Entries.Select(Cells)];
        int width = 1 + titles.Select((title, column) => CellFrameWidth
            + rows.Select(row => SafeText.Line(row[column])).Append(title).Max(cell => cell.GetCellWidth())).Sum();
        if (!console.Profile.Out.IsTerminal)
            console.Profile.Width = Math.Max(console.Profile.Width, width);
        if (width <= console.Profile.Width)
        {
            Table table = Tables.New(titles);
            foreach (string[] row in rows)
                Tables.Row(table, row);
            console.Write(table);
        }
        else
        {
            foreach (string line in answer.Entries.SelectMany(Lines))
                console.WriteLine(SafeText.Line(line));
        }

        if (answer.Next is { } next)
            console.WriteLine($"To see older entries, add --before {next}");
    }

    private static string[] Cells(AuditEntry entry)
        => [TimeOf(entry), entry.Who, entry.From, entry.Action, entry.Target, entry.Number > 0 ? $"{entry.Number}" : ""];

    private static string[] Lines(AuditEntry entry) =>
    [
        $"{TimeOf(entry)}  {entry.Action}{(entry.Number > 0 ? $"  (number {entry.Number})" : "")}",
        $"  What: {entry.Target}", $"  Who:  {entry.Who}", $"  From: {entry.From}",
    ];

    private static string TimeOf(AuditEntry entry) => entry.Time.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
