using System.CommandLine;
using System.Globalization;
using Predastore.Actors.Maintenance;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Census;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin census</c>: shards on disks against data rows. Exit code 1 unless it is exact.</summary>
internal static class CensusCommand
{
    // One step may be a whole census, if a node of an older version answers.
    private static readonly TimeSpan Timeout = TimeSpan.FromHours(12);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    public static Command Create(CommandContext context) => context.Verb(CensusActions.Count, Show, verb => verb with
    {
        Verb = "fsck",
        Description = $"{verb.Description} The exit code is 1 unless disks and metadata match exactly.",
        Timeout = Timeout,
        InSteps = (ask, first, cancel) => CountAsync(ask, new CensusStep(first.From ?? 0), context, cancel),
        Exit = census => census.Exact ? ExitCode.Ok : ExitCode.Failed,
    });

    // A node that ends costs only the step that it was counting.
    internal static async Task<CensusResult> CountAsync(
        Func<CensusStep, Task<CensusResult>> ask, CensusStep first, CommandContext context, CancellationToken cancel)
    {
        CensusResult census = await ask(first);
        long answered = context.Time.GetTimestamp();
        while (census.Next is uint next)
        {
            try
            {
                CensusResult more = await ask(new CensusStep(next));
                // An older node ignores the partition and counts all.
                census = more.From == next ? census.Plus(more) : more;
                answered = context.Time.GetTimestamp();
                if (census.Next is not null)
                    context.Error.WriteLine($"{census.Rows} records checked so far, {census.Missing + census.Wrong} bad shards; to resume, use --from {census.Next}");
            }
            catch (StartupException away) when (away.ExitCode == ExitCode.Unreachable && context.Time.GetElapsedTime(answered) < Patience)
            {
                await Task.Delay(Pause, context.Time, cancel);
            }
        }

        return census;
    }

    private static void Show(IAnsiConsole console, CensusResult census)
    {
        string verdict = census.Exact ? "exact" : census.Complete ? "complete, with unreferenced shards on disks" : "NOT COMPLETE";
        if (census.From > 0)
            verdict += $", from partition {census.From} on";
        console.MarkupLineInterpolated(
            $"{verdict}: {census.Rows} records reference {census.Named} shards: {census.Present} present, {census.Missing} missing, {census.Wrong} wrong, {census.Unreachable} unreachable");
        console.MarkupLineInterpolated(
            $"{census.Narrow} records with fewer shards than the current scheme, {census.HealBacklog} to heal, {census.GarbageBacklog} awaiting garbage collection; took {census.Seconds} s");
        Table table = Tables.New("Disk", "On disk", "Referenced", "Duplicates", "In flight", "Garbage", "Orphans", "Error");
        foreach (CensusOfDisk disk in census.Disks)
            Tables.Row(table, disk.Storage.ToString(CultureInfo.InvariantCulture), Number(disk.Listed), Number(disk.Named), Number(disk.Duplicates),
                Number(disk.Undecided), Number(disk.Garbage), Number(disk.Orphans), disk.Error ?? "");
        console.Write(table);
        foreach (string problem in census.Problems)
            console.MarkupLineInterpolated($"[yellow]! {problem}[/]");
    }

    private static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
