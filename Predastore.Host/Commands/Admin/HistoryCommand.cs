using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Figures;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin history</c>: the main figures over time, and when the store will be full.</summary>
internal static class HistoryCommand
{
    private const string Unknown = "-";

    public static Command Create(CommandContext context) => context.Verb(HistoryActions.Show, Show);

    private static void Show(IAnsiConsole console, HistoryReport history)
    {
        if (history.Points.Count == 0)
            console.WriteLine("Nothing was recorded in this range. The nodes keep 30 days.");
        else
            WritePoints(console, history);
        console.WriteLine(history.Forecast.Message);
    }

    private static void WritePoints(IAnsiConsole console, HistoryReport history)
    {
        (string Title, Func<HistoryPoint, string> Cell)[] columns =
        [
            ("From", point => TimeText.FormatMinute(point.Time)),
            ("Stored", point => Size(point.StoredBytes)),
            ("Usable", point => Size(point.UsableBytes)),
            ("Objects", point => point.Objects is { } count ? $"{count:N0}" : Unknown),
            ("Requests/s", point => $"{Rate(point.RequestsPerSecond)}{(point.Partial ? "*" : "")}"),
            ("5xx", point => point.FailedPerSecond > 0 ? $"{Rate(100 * point.FailedPerSecond / point.RequestsPerSecond)} %" : ""),
            ("p99", point => point.LatencyP99Ms is { } ms ? $"{ms:N0} ms" : Unknown),
            ("In/s", point => Size((long)point.ReceivedBytesPerSecond)),
            ("Out/s", point => Size((long)point.SentBytesPerSecond)),
            ("Notes", point => string.Join(", ", NotesOf(point))),
        ];

        // A terminal is narrow, and most of the time nothing is wrong.
        columns = Array.FindAll(columns, column => history.Points.Any(point => column.Cell(point).Length > 0));
        Table table = Tables.New([.. columns.Select(column => column.Title)]);
        table.Columns[^1].NoWrap = false;
        foreach (HistoryPoint point in history.Points)
            Tables.Row(table, [.. columns.Select(column => column.Cell(point))]);
        console.Write(table);
        console.WriteLine($"Each row covers {DurationText.Format(history.StepSeconds)}. Sizes are without parity."
            + (history.Points.Any(point => point.Partial) ? " *: some requests of a node were not counted." : ""));
    }

    private static IEnumerable<string> NotesOf(HistoryPoint point)
    {
        if (point.LackedQuorum)
            yield return "no quorum";
        if (point.NodesOffline is > 0 and long nodes)
            yield return $"{Plural.Count(nodes, "node")} offline";
        if (point.DisksOffline is > 0 and long disks)
            yield return $"{Plural.Count(disks, "disk")} offline";
        if (point.HealBacklog is > 0 and long objects)
            yield return $"{objects:N0} to heal";
        if (point.ReplicationLagSeconds is > 0 and long seconds)
            yield return $"replication lag {DurationText.Format(seconds)}";
    }

    private static string Size(long? bytes) => bytes is null ? Unknown : StatusTable.Bytes(bytes);

    private static string Rate(double value) => value is > 0 and < 0.01 ? "<0.01" : $"{value:#,0.##}";
}
