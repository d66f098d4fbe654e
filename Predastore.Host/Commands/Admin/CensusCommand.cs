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
    // A census reads every row and every index, which takes hours on a large cluster.
    private static readonly TimeSpan Timeout = TimeSpan.FromHours(12);

    public static Command Create(CommandContext context) => new AdminVerb<NoArguments, CensusResult>(CensusActions.Count)
    {
        Description = $"{CensusActions.Count.Description} The exit code is 1 if anything is.",
        Timeout = Timeout,
        Read = _ => new NoArguments(),
        Show = Show,
        Exit = census => census.Exact ? ExitCode.Ok : ExitCode.Failed,
    }.Create(context);

    private static void Show(IAnsiConsole console, CensusResult census)
    {
        string verdict = census.Exact ? "exact" : census.Complete ? "complete, with leftovers on disks" : "NOT COMPLETE";
        console.MarkupLineInterpolated(
            $"{verdict}: {census.Rows} rows name {census.Named} shards: {census.Present} there, {census.Missing} missing, {census.Wrong} wrong, {census.Unreachable} unreachable");
        console.MarkupLineInterpolated(
            $"{census.Narrow} rows narrower than the ring, {census.HealBacklog} to heal, {census.GarbageBacklog} garbage rows; took {census.Seconds} s");
        Table table = Tables.New("Storage", "Listed", "Named", "Duplicates", "Undecided", "Garbage", "Orphans", "Error");
        foreach (CensusOfDisk disk in census.Disks)
            Tables.Row(table, disk.Storage.ToString(CultureInfo.InvariantCulture), Number(disk.Listed), Number(disk.Named), Number(disk.Duplicates),
                Number(disk.Undecided), Number(disk.Garbage), Number(disk.Orphans), disk.Error ?? "");
        console.Write(table);
        foreach (string problem in census.Problems)
            console.MarkupLineInterpolated($"[yellow]! {problem}[/]");
    }

    private static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
