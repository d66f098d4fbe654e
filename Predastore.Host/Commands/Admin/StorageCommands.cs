using System.CommandLine;
using System.Globalization;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Storages;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin storage</c>: which disks take part, and scrub on demand.</summary>
internal static class StorageCommands
{
    public static Command Create(CommandContext context) => new("storage", "Show and change the disks of the cluster, and check their data.")
    {
        List().Create(context),
        Change("add", "Add disks to the ring, or update their host, zone and weight from the cluster file. Their nodes must run with them.").Create(context),
        Change("drain", "Take disks out of the ring. Their data moves to the other disks.").Create(context),
        Change("remove", "Remove drained disks for ever. Their storage ids cannot be used again.").Create(context),
        Replace().Create(context),
        Scrub().Create(context),
    };

    private static AdminVerb<StorageListRequest, StorageList> List() => new()
    {
        Verb = "list",
        Description = "Show every disk, and which of them are in the ring.",
        Action = "storage/list",
        Changes = false,
        RequestForm = StorageJson.Default.StorageListRequest,
        AnswerForm = StorageJson.Default.StorageList,
        Read = _ => new StorageListRequest(),
        Show = ShowList,
    };

    private static AdminVerb<StorageIds, StorageList> Change(string verb, string description)
    {
        Option<uint[]> ids = Ids(required: true);
        return new()
        {
            Verb = verb,
            Description = description,
            Action = "storage/" + verb,
            Changes = true,
            RequestForm = StorageJson.Default.StorageIds,
            AnswerForm = StorageJson.Default.StorageList,
            Options = [ids],
            Read = result => new StorageIds { Ids = result.GetValue(ids) ?? [] },
            Show = ShowList,
        };
    }

    private static AdminVerb<StorageReplacement, StorageList> Replace()
    {
        Option<uint> old = new("--id") { Description = "The storage id of the old disk.", Required = true };
        Option<uint> by = new("--by") { Description = "The storage id of the new disk.", Required = true };
        return new()
        {
            Verb = "replace",
            Description = "Replace one disk by another. The data of the old one moves away.",
            Action = "storage/replace",
            Changes = true,
            RequestForm = StorageJson.Default.StorageReplacement,
            AnswerForm = StorageJson.Default.StorageList,
            Options = [old, by],
            Read = result => new StorageReplacement { Old = result.GetValue(old), By = result.GetValue(by) },
            Show = ShowList,
        };
    }

    private static AdminVerb<StorageIds, StorageIds> Scrub()
    {
        Option<uint[]> ids = Ids(required: false);
        return new()
        {
            Verb = "scrub",
            Description = "Check all data on disks now, at full speed. 's3d status' shows the progress.",
            Action = "storage/scrub",
            Changes = true,
            RequestForm = StorageJson.Default.StorageIds,
            AnswerForm = StorageJson.Default.StorageIds,
            Options = [ids],
            Read = result => new StorageIds { Ids = result.GetValue(ids) ?? [] },
            Show = (console, begun) => console.MarkupLineInterpolated($"begun on storage ids {string.Join(", ", begun.Ids)}"),
        };
    }

    private static Option<uint[]> Ids(bool required) => new("--id")
    {
        Description = required ? "The storage ids of the disks." : "The storage ids of the disks. Without it, all disks.",
        Required = required,
        AllowMultipleArgumentsPerToken = true,
    };

    private static void ShowList(IAnsiConsole console, StorageList list)
    {
        StorageEntry[] ring = [.. list.Storages.Where(storage => storage.InRing)];
        int away = ring.Count(storage => storage.Reachable == false);
        console.MarkupLineInterpolated(
            $"ring epoch {list.Epoch}, {ring.Length} storage ids{(away > 0 ? $" ({away} unreachable)" : "")}, {list.Shards} shards an object");
        Table table = Tables.New("Storage", "Node", "Ring", "State", "Objects", "Weight", "Zone", "Host");
        foreach (StorageEntry storage in list.Storages)
            Tables.Row(table, Text(storage.Id), Text(storage.Node), storage.InRing ? "in" : "out",
                storage.Reachable == false && storage.State is not ("removed" or "unregistered") ? $"{storage.State}, unreachable" : storage.State,
                storage.DataRows.ToString("N0", CultureInfo.InvariantCulture), Text(storage.Weight), storage.Zone, storage.Host);
        console.Write(table);
        foreach (StorageEntry moved in ring.Where(storage => storage.HostInFile is not null))
        {
            console.MarkupLineInterpolated(
                $"[yellow]! Storage {moved.Id} is on {moved.HostInFile} by the cluster file, and placement still counts it to {moved.Host}: run 's3d admin storage add --id {moved.Id}'.[/]");
        }
    }

    private static string Text(uint number) => number.ToString(CultureInfo.InvariantCulture);
}
