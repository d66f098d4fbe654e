using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Backups;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// <c>s3d admin backup list</c>, <c>prune</c> and <c>verify</c>. They need only the repository, and ask no cluster.
/// </summary>
internal static class RepositoryCommands
{
    private const int FaultsShownMax = 10;

    public static IEnumerable<Command> Create(CommandContext context) => [List(context), Prune(context), Verify(context)];

    private static Command Verb(
        CommandContext context, Command command, Func<Repository, ParseResult, CancellationToken, Task<ExitCode>> work)
    {
        Option<string> place = RepositoryOptions.Place("--repository");
        command.Options.Insert(0, place);
        command.SetAction((flags, cancel)
            => RepositoryOptions.UseAsync(context, flags.GetRequiredValue(place), found => work(found, flags, cancel), cancel));
        return command;
    }

    private static Command List(CommandContext context)
    {
        Option<bool> json = new("--json") { Description = "Print the answer as JSON." };
        return Verb(
            context, new Command("list", "Show the snapshots of a repository.") { json }, async (repository, flags, cancel) =>
        {
            List<string> names = await repository.NamesAsync(cancel);
            List<SnapshotLine> lines = [];
            HashSet<string> pinned = await new LostHistory(repository).PinnedAsync(cancel);
            foreach (string name in names)
            {
                try
                {
                    lines.Add(SnapshotLine.Of(await repository.NoteAsync(name, cancel)) with { Pinned = pinned.Contains(name) });
                }
                catch (InvalidDataException error)
                {
                    context.Error.WriteLine($"s3d: warning: {error.Message}");
                }
            }

            if (flags.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(lines, SnapshotJson.Default.ListSnapshotLine));
            else
                Show(Tables.ConsoleFor(context), lines);
            return lines.Count == names.Count ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static void Show(IAnsiConsole console, List<SnapshotLine> lines)
    {
        Table table = Tables.New("Snapshot", "As of (UTC)", "Rows", "Data", "Written", "Lacks", "Master key");
        foreach (SnapshotLine one in lines)
        {
            string[] lacks =
                [.. ((string[])[$"{one.Unreadable} lost", $"{one.Remote} not moved in"]).Where(text => text[0] != '0')];
            Tables.Row(
                table, $"{one.Number}", $"{one.Began:yyyy-MM-dd HH:mm:ss}", $"{one.Rows:N0}", StatusTable.Bytes(one.DataBytes),
                StatusTable.Bytes(one.WrittenBytes), string.Join(", ", lacks), string.Join(' ', one.MasterKeys));
        }

        console.Write(lines.Count > 0 ? table : new Text("The repository has no finished snapshot.\n"));
        if (lines is [.., { Complete: false }])
        {
            console.WriteLine("The newest snapshot is incomplete. " + (lines.FindLast(one => one.Complete) is { } good
                ? $"The newest complete one is {good.Number}." : "There is no complete one."));
        }

        if (lines.Where(one => one.Pinned).Select(one => one.Number).ToArray() is [_, ..] pinned)
            console.WriteLine($"Pinned since a restore or rollback, until a prune with --unpin: {string.Join(", ", pinned)}.");
    }

    private static Command Prune(CommandContext context)
    {
        Option<int>[] keep =
        [
            Keep("last", "snapshots"), Keep("daily", "days: the last snapshot of each"),
            Keep("weekly", "weeks: the last snapshot of each"), Keep("monthly", "months: the last snapshot of each"),
        ];
        Option<bool> dry = new("--dry-run") { Description = "Only say what would be removed." };
        Option<bool> unpin = new("--unpin") { Description = "Release the snapshots pinned after a restore or rollback." };
        var command = new Command("prune", "Remove the snapshots that no flag keeps, and the data that only they need.")
        {
            keep[0], keep[1], keep[2], keep[3], dry, unpin,
        };
        return Verb(context, command, async (repository, flags, cancel) =>
        {
            int[] counts = [.. keep.Select(flags.GetValue)];
            if (counts.Min() < 0 || counts.Max() == 0)
                throw new StartupException(
                    "say what to keep with numbers above 0, like --keep-daily 7 --keep-monthly 12", ExitCode.Usage);
            bool isDry = flags.GetValue(dry);
            PruneResult done = await new RepositoryPrune(repository, context.Time, isDry) { Unpins = flags.GetValue(unpin) }
                .RunAsync(new KeepRule(counts[0], counts[1], counts[2], counts[3]), cancel);
            string verb = isDry ? "would be" : "is";
            foreach (SnapshotManifest note in done.Removed)
                context.Out.WriteLine($"Snapshot {note.Number} of {note.Began:yyyy-MM-dd HH:mm:ss} UTC {verb} removed.");
            foreach (SnapshotManifest note in done.Kept.Where(note => done.Spared.ContainsKey(note.Name)))
                context.Out.WriteLine($"Snapshot {note.Number} stays: {done.Spared[note.Name]}.");
            context.Out.WriteLine(
                $"Snapshots that stay: {done.Kept.Count}. The repository {verb} {StatusTable.Bytes(done.FreedBytes)} smaller.");
            if (done.RetainedBytes > 0)
                context.Error.WriteLine($"s3d: warning: {RepositoryLocation.RetentionWarning(repository.Name, done.RetainedBytes)}");
            return done.Damaged is [var pack, ..]
                ? throw new StartupException(
                    $"{pack} is damaged, and stays as it is; run 's3d admin backup verify'", ExitCode.Failed)
                : ExitCode.Ok;
        });

        static Option<int> Keep(string name, string what)
            => new($"--keep-{name}") { Description = $"Keep the last N {what}.", HelpName = "N" };
    }

    private static Command Verify(CommandContext context)
    {
        Option<string?> at = RepositoryOptions.At("all of them");
        Option<string[]> keys = new("--encryption-key-file")
        {
            Description =
                "Also decrypt all rows and data of the newest snapshot, or of the one that --at names, with this master key.",
            HelpName = "FILE",
        };
        var command = new Command(
            "verify", "Read all files of the snapshots, and compare them with their checksums.") { at, keys };
        return Verb(context, command, async (repository, flags, cancel) =>
        {
            List<string> names = flags.GetValue(at) is { } one
                ? [(await repository.FindAsync(one, cancel)).Name]
                : await repository.NamesAsync(cancel);
            if (names.Count == 0)
                throw new StartupException($"{repository.Name} has no finished snapshot; run a backup", ExitCode.Failed);
            using MasterKeys? masters = flags.GetValue(keys) is [_, ..] files ? MasterKeys.Load(files) : null;
            var check = new RepositoryCheck(repository);
            int damaged = 0;
            foreach (string name in names)
            {
                IReadOnlyList<string> faults = await check.FaultsAsync(name, cancel);
                damaged += faults.Count > 0 ? 1 : 0;
                context.Out.WriteLine(
                    faults.Count > 0 ? $"Snapshot {name} has {Plural.Count(faults.Count, "damaged file")}:"
                    : await repository.NoteAsync(name, cancel) is { IsComplete: false } note
                        ? $"Snapshot {name} is incomplete: it lacks {note.Lacks}."
                        : $"Snapshot {name} is whole.");
                foreach (string fault in faults.Take(FaultsShownMax))
                    context.Out.WriteLine($"  {fault}");
            }

            context.Out.WriteLine($"{StatusTable.Bytes(check.ReadBytes)} were read.");
            if (damaged > 0)
                throw new StartupException(
                    $"damage was found in {Plural.Count(damaged, "snapshot")}; "
                    + "run 's3d admin backup' once with --copy-all", ExitCode.Failed);
            SnapshotManifest last = await repository.NoteAsync(names[^1], cancel);
            long lacking = masters is null ? 0
                : await TryAsync(context, RestoreSource.Open(repository, last, masters), masters, cancel);
            return last.IsComplete && lacking == 0 ? ExitCode.Ok : throw new StartupException(
                $"snapshot {last.Number} lacks {(last.IsComplete ? $"{lacking} versions" : last.Lacks)}; "
                + "back up again when the store has them", ExitCode.Failed);
        });
    }

    // Lists the versions that the snapshot lacks, and returns their number.
    private static async Task<long> TryAsync(
        CommandContext context, OpenSnapshot snapshot, MasterKeys masters, CancellationToken cancel)
    {
        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile rows = await snapshot.FetchAsync(file, cancel);
        await using IBackupData data = snapshot.Data(_ => { }, _ => { }, cancel);
        long lacking = RestoreReport.List(context.Out, await TrialRestore.RunAsync(new BackupRows(rows), data, masters, cancel));
        context.Out.WriteLine($"The master key opens the rows and the data of snapshot {snapshot.Note.Number}.");
        return lacking;
    }
}

/// <summary>A snapshot as <c>list --json</c> prints it. It only ever grows.</summary>
internal sealed record SnapshotLine(
    long Number, string Name, string Cluster, DateTimeOffset Began, DateTimeOffset Ended, ulong Rows, long DataBytes,
        long WrittenBytes,
    long Unreadable, long Remote, IReadOnlyList<string> MasterKeys)
{
    public bool Complete => Unreadable == 0 && Remote == 0;

    public bool Pinned { get; init; }

    public static SnapshotLine Of(SnapshotManifest note) => new(
        note.Number, note.Name, note.Cluster, note.Began, DateTimeOffset.FromUnixTimeMilliseconds(note.EndedMs), note.Rows,
        note.DataBytes, note.WrittenBytes, note.Unreadable, note.Remote, note.MasterKeys);
}

/// <summary>The JSON form of <see cref="SnapshotLine"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(List<SnapshotLine>))]
internal sealed partial class SnapshotJson : JsonSerializerContext;
