using System.CommandLine;
using System.Globalization;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Storages;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;
using ExitCode = Predastore.Host.Config.ExitCode;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin storage</c>: which disks take part, and scrub on demand.</summary>
internal static class StorageCommands
{
    public static Command Create(CommandContext context) => new("disk", "List, drain and scrub disks, and renew failed ones.")
    {
        context.Verb(StorageActions.List, ShowList),
        context.Verb(StorageActions.Add, ShowList),
        context.Verb(StorageActions.Drain, ShowList),
        context.Verb(StorageActions.Remove, (console, list) =>
        {
            ShowList(console, list);
            console.WriteLine(
                "A removed drive may still hold metadata. Keep it mounted until its node has restarted without it.");
        }),
        context.Verb(StorageActions.Replace, ShowList),
        context.Verb(StorageActions.Renew, ShowList),
        context.Verb(StorageActions.Scrub, ShowScrub, verb => verb with
        {
            Exit = scrub => scrub.NotStarted is [_, ..] ? ExitCode.Refused : ExitCode.Ok,
        }),
    };

    private static void ShowScrub(IAnsiConsole console, ScrubStart scrub)
    {
        console.MarkupLineInterpolated($"Scrub started on disks {string.Join(", ", scrub.Ids)}");
        if (scrub.NotStarted is [_, ..])
            console.MarkupLineInterpolated($"[yellow]! {SafeText.Line(scrub.Message!)}[/]");
    }

    private static void ShowList(IAnsiConsole console, StorageList list)
    {
        StorageEntry[] ring = [.. list.Storages.Where(storage => storage.InRing)];
        string[] away = [.. ring.CountBy(ConditionOf).Where(group => group.Key is DiskStates.Failed or DiskStates.Unreachable)
            .Select(group => $"{group.Value} {group.Key}")];
        console.WriteLine($"ring epoch {list.Epoch}, {Plural.Count(ring.Length, "disk")}"
            + $"{(away is [] ? "" : $" ({string.Join(", ", away)})")}, {list.Shards} shards per object");
        console.Write(Tables.Of(
            list.Storages,
            new("Disk", disk => Text(disk.Id)),
            new("Name", disk => disk.Name ?? $"{disk.Host} (node {disk.Node})".TrimStart()) { Wraps = true },
            new("Ring", disk => disk.InRing ? "in" : "out"),
            new("State", StateOf),
            new("Objects", disk => disk.DataRows.ToString("N0", CultureInfo.InvariantCulture)),
            new("Weight", disk => Text(disk.Weight)),
            new("Zone", disk => disk.Zone),
            new("Drive", disk => StatusTable.Drive(disk.Device, disk.Serial)) { Wraps = true }));
        foreach (StorageEntry failed in list.Storages.Where(disk => disk is { Failure: not null, State: not DiskStates.Removed }))
            console.MarkupLineInterpolated($"[yellow]! {SafeText.Line($"{failed.Name} has failed: {failed.Failure}")}[/]");
        foreach (StorageEntry moved in ring.Where(storage => storage.HostInFile is not null).DistinctBy(storage => storage.Node))
        {
            string fact = $"Node {moved.Node} is on {moved.HostInFile}, but shard placement still assumes {moved.Host}";
            console.MarkupLineInterpolated($"[yellow]! {fact}: see 's3d status'.[/]");
        }
    }

    // An older node says only whether the disk is reachable.
    private static string ConditionOf(StorageEntry disk) => disk.Condition
        ?? (disk is { Reachable: false, State: not DiskStates.Unregistered } ? DiskStates.Unreachable : DiskStates.Ok);

    private static string StateOf(StorageEntry disk) => (disk.State, ConditionOf(disk)) switch
    {
        (DiskStates.Removed, _) or (_, DiskStates.Ok) => disk.State,
        (DiskStates.Normal, var condition) => condition,
        var (state, condition) => $"{state}, {condition}",
    };

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
