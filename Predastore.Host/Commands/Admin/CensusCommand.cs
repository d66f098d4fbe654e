using System.CommandLine;
using System.Globalization;
using Predastore.Actors.Maintenance;
using Predastore.Host.Client;
using Predastore.Host.Commands.Admin.Damage;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Census;
using Predastore.Http.Admin.Damage;
using Predastore.Shards;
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
        Run = (calls, _, first) => RunAsync(calls, new CensusStep(first.From ?? 0)),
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
            catch (StartupException away) when (away.IsOutage && context.Time.GetElapsedTime(answered) < Patience)
            {
                await Task.Delay(Pause, context.Time, cancel);
            }
        }

        return census;
    }

    private static async Task<CensusResult> RunAsync(AdminCalls calls, CensusStep first)
    {
        var client = new AdminClient(calls.Context.Time);
        CensusResult census = await CountAsync(
            step => client.RunAsync(calls.Target, CensusActions.Count, step, Timeout, calls.Cancel),
            first, calls.Context, calls.Cancel);
        return census.Hashes is [_, ..] ? await WithNamesAsync(census, calls) : census;
    }

    // A name takes a scan of all versions, so there is one scan for the whole check.
    private static async Task<CensusResult> WithNamesAsync(CensusResult census, AdminCalls calls)
    {
        Dictionary<string, string> names = [];
        try
        {
            await foreach (DamagedObject item in new DamageClient(calls.Target, calls.Context.Time)
                .ObjectsAsync(new DamageQuery { Hashes = census.Hashes }, calls.Cancel))
            {
                foreach (string hash in item.Hashes)
                    names.TryAdd(hash, DamageLines.NameOf(item with { Parts = item.Hashes.Count == 1 ? item.Parts : [] }));
                if (names.Count == census.Hashes!.Count)
                    break;
            }
        }
        catch (StartupException error)
        {
            calls.Context.Error.WriteLine($"s3d: warning: the objects cannot be named: {error.Message}");
        }

        return census with { Problems = [.. census.Problems.Select(Named)] };

        string Named(string problem)
            => names.Keys.FirstOrDefault(hash => problem.Contains(hash, StringComparison.Ordinal)) is { } found
            ? problem.Replace(found, names[found], StringComparison.Ordinal)
            : problem;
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
        if (census.Lost > 0)
            console.WriteLine($"{Plural.Count(census.Lost, "record is", "records are")} lost: run 's3d admin damage list'.");
        if (census.GivenUp > 0)
            console.WriteLine($"Not checked: {Plural.Count(census.GivenUp, "lost record")}, given up and kept by a lock.");
    }

    private static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
