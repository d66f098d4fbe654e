using System.CommandLine;
using System.Globalization;
using Predastore.Actors.Metadata.Queries;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin audit</c>: who changed rights and settings, a page at a time.</summary>
internal static class AuditCommand
{
    public static Command Create(CommandContext context)
    {
        Option<int> limit = new("--limit")
        {
            Description = $"How many entries to show. At most {MetadataQueries.RowsMax} per page.",
            HelpName = "N",
            DefaultValueFactory = _ => 50,
        };
        Option<ulong> before = new("--before")
        {
            Description = "Show only entries with a lower number, to get the next page.",
            HelpName = "NUMBER",
        };
        return new AdminVerb<AuditQuestion, AuditAnswer>(IdentityActions.Audit)
        {
            Options = [limit, before],
            Read = result => result.GetValue(limit) > 0
                ? new AuditQuestion(result.GetValue(limit), result.GetValue(before))
                : throw new StartupException("--limit must be 1 or more", ExitCode.Usage),
            Show = Show,
        }.Create(context);
    }

    private static void Show(IAnsiConsole console, AuditAnswer answer)
    {
        Table table = Tables.New("Time", "Who", "From", "Action", "What", "Number");
        foreach (AuditEntry entry in answer.Entries)
        {
            string time = entry.Time.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
            Tables.Row(table, time, entry.Who, entry.From, entry.Action, entry.Target, entry.Number > 0 ? $"{entry.Number}" : "");
        }

        console.Write(table);
        if (answer.Next is { } next)
            console.WriteLine($"To see older entries, add --before {next}");
    }
}
