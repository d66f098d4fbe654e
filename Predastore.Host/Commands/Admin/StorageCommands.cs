using System.CommandLine;
using System.Globalization;
using Predastore.Actors.Nodes;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Storages;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin storage</c>: which disks take part, and scrub on demand.</summary>
internal static class StorageCommands
{
    public static Command Create(CommandContext context) => new("disk", "List, add, drain, replace and scrub disks.")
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
        context.Verb(StorageActions.Scrub, ShowScrub),
    };

    private static void ShowScrub(IAnsiConsole console, ScrubStart scrub)
    {
        console.MarkupLineInterpolated($"Scrub started on disks {string.Join(", ", scrub.Ids)}");
        if (scrub.NotStarted is [_, ..] missed)
            console.MarkupLineInterpolated($"[yellow]! Not started on disks {string.Join(", ", missed)}: see 's3d status'.[/]");
    }

    private static void ShowList(IAnsiConsole console, StorageList list)
    {
        StorageEntry[] ring = [.. list.Storages.Where(storage => storage.InRing)];
        int away = ring.Count(storage => storage.Reachable == false);
        console.MarkupLineInterpolated(
            $"ring epoch {list.Epoch}, {Plural.Count(ring.Length, "disk")}{(away > 0 ? $" ({away} unreachable)" : "")}, {list.Shards} shards per object");
        Table table = Tables.New("Disk", "Node", "Ring", "State", "Objects", "Weight", "Zone", "Host");
        foreach (StorageEntry storage in list.Storages)
            Tables.Row(table, Text(storage.Id), Text(storage.Node), storage.InRing ? "in" : "out",
                storage.Reachable == false && storage.State is not (DiskStates.Removed or DiskStates.Unregistered)
                    ? $"{storage.State}, unreachable" : storage.State,
                storage.DataRows.ToString("N0", CultureInfo.InvariantCulture), Text(storage.Weight), storage.Zone, storage.Host);
        console.Write(table);
        foreach (StorageEntry moved in ring.Where(storage => storage.HostInFile is not null).DistinctBy(storage => storage.Node))
        {
            string fact = $"Node {moved.Node} is on {moved.HostInFile}, but shard placement still assumes {moved.Host}";
            console.MarkupLineInterpolated($"[yellow]! {fact}: see 's3d status'.[/]");
        }
    }

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
