using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Files;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// <c>s3d admin backup list</c>, <c>prune</c> and <c>verify</c>. They need only the repository, and no cluster.
/// </summary>
internal static class RepositoryCommands
{
    private const int FaultsShownMax = 10;

    public static IEnumerable<Command> Create(CommandContext context) => [List(context), Prune(context), Verify(context)];

    private static Command Verb(
        CommandContext context, Command command, Func<Repository, ParseResult, CancellationToken, Task<ExitCode>> work)
    {
        Option<string> location = RepositoryOptions.Location("--repository");
        command.Options.Insert(0, location);
        command.SetAction((flags, cancel) => RepositoryOptions.UseAsync(
            context, flags.GetRequiredValue(location), repository => work(repository, flags, cancel), cancel));
        return command;
    }

    // A command that only reads may default to the repository of the schedule. A prune must name its repository.
    private static Command ReadingVerb(
        CommandContext context, Command command, Func<Repository, ParseResult, CancellationToken, Task<ExitCode>> work)
    {
        Option<string> location = RepositoryOptions.Location("--repository", isRequired: false);
        command.Options.Insert(0, location);
        var target = new TargetOptions(command);
        command.SetAction((flags, cancel) => RepositoryOptions.GuardAsync(context, async () =>
        {
            string? named = flags.GetValue(location);
            TargetOptions.RefuseMisplaced(flags, _ => named is null);
            if (named is not null && TargetOptions.Of(command).Any(option => flags.GetResult(option) is { Implicit: false }))
                throw new StartupException("give either --repository or connection options", ExitCode.Usage);
            using IRepositoryFiles files = named is not null ? RepositoryLocation.Open(named, context)
                : await ScheduledRepository.OpenAsync(
                    target.ConfigOf(flags, context), () => target.Read(flags, context), context, cancel);
            return await work(await Repository.OpenAsync(files, cancel), flags, cancel);
        }));
        return command;
    }

    private static Command List(CommandContext context)
    {
        Option<bool> json = new("--json") { Description = "Print the snapshots as JSON." };
        var command = new Command("list", "List the snapshots of a repository.") { json };
        return ReadingVerb(context, command, async (repository, flags, cancel) =>
        {
            List<string> names = await repository.NamesAsync(cancel);
            List<SnapshotSummary> snapshots = [];
            HashSet<string> pinned = await new SnapshotPins(repository).PinnedAsync(cancel);
            foreach (string name in names)
            {
                try
                {
                    SnapshotManifest manifest = await repository.ManifestAsync(name, cancel);
                    snapshots.Add(SnapshotSummary.Of(manifest) with { Pinned = pinned.Contains(name) });
                }
                catch (InvalidDataException error)
                {
                    context.Error.WriteLine($"s3d: warning: {error.Message}");
                }
            }

            if (flags.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(snapshots, SnapshotJson.Default.ListSnapshotSummary));
            else
                Show(Tables.ConsoleFor(context), snapshots);
            return snapshots.Count == names.Count ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static void Show(IAnsiConsole console, List<SnapshotSummary> snapshots)
    {
        Table table = Tables.New("Snapshot", "As of (UTC)", "Records", "Data", "Written", "Missing", "Master key");
        foreach (SnapshotSummary one in snapshots)
        {
            List<string> missing = [];
            if (one.Unreadable > 0)
                missing.Add($"{one.Unreadable} lost");
            if (one.Remote > 0)
                missing.Add($"{one.Remote} not migrated");
            if (one.UnlistedBuckets > 0)
                missing.Add($"{Plural.Count(one.UnlistedBuckets, "bucket")} not listed");
            Tables.Row(
                table, $"{one.Number}", $"{one.Began:yyyy-MM-dd HH:mm:ss}", $"{one.Rows:N0}", StatusTable.Bytes(one.DataBytes),
                StatusTable.Bytes(one.WrittenBytes), string.Join(", ", missing), string.Join(' ', one.MasterKeys));
        }

        console.Write(snapshots.Count > 0 ? table : new Text("The repository has no finished snapshot.\n"));
        if (snapshots is [.., { Complete: false }])
        {
            console.WriteLine("The newest snapshot is incomplete. " + (snapshots.FindLast(one => one.Complete) is { } good
                ? $"The newest complete one is {good.Number}." : "There is no complete one."));
        }

        if (snapshots.Where(one => one.Pinned).Select(one => one.Number).ToArray() is [_, ..] pinned)
            console.WriteLine($"Pinned since a restore or rollback, until a prune with --unpin: {string.Join(", ", pinned)}.");
    }

    private static Command Prune(CommandContext context)
    {
        Option<int>[] keep =
        [
            Keep("last", "the last N snapshots"), Keep("daily", "the last snapshot of each of the last N days that have one"),
            Keep("weekly", "the last snapshot of each of the last N weeks that have one"),
            Keep("monthly", "the last snapshot of each of the last N months that have one"),
        ];
        Option<bool> dry = new("--dry-run") { Description = "Only show what would be removed." };
        Option<bool> unpin = new("--unpin") { Description = "Release the snapshots pinned after a restore or rollback." };
        var command = new Command("prune", "Apply a retention policy: remove the other snapshots, and data that only they need.")
        {
            keep[0], keep[1], keep[2], keep[3], dry, unpin,
        };
        return Verb(context, command, async (repository, flags, cancel) =>
        {
            int[] counts = [.. keep.Select(flags.GetValue)];
            if (counts.Min() < 0 || counts.Max() == 0)
            {
                throw new StartupException(
                    "specify what to keep with numbers above 0, like --keep-daily 7 --keep-monthly 12", ExitCode.Usage);
            }

            bool isDry = flags.GetValue(dry);
            PruneResult result = await new RepositoryPrune(repository, context.Time, isDry) { Unpins = flags.GetValue(unpin) }
                .RunAsync(new SnapshotRetention(counts[0], counts[1], counts[2], counts[3]), cancel);
            Show(context, repository, result, isDry);
            if (result.Damaged is [var pack, ..])
                throw Failed($"{pack} is damaged and was left unchanged; run 's3d admin backup verify'");
            return ExitCode.Ok;
        });

        static Option<int> Keep(string name, string what)
            => new($"--keep-{name}") { Description = $"Keep {what}.", HelpName = "N" };
    }

    private static void Show(CommandContext context, Repository repository, PruneResult result, bool isDry)
    {
        string verb = isDry ? "would be" : "was";
        foreach (SnapshotManifest removed in result.Removed)
            context.Out.WriteLine($"Snapshot {removed.Number} ({TimeText.Format(removed.Began)}) {verb} removed.");
        foreach (SnapshotManifest kept in result.Kept.Where(kept => result.Protected.ContainsKey(kept.Name)))
            context.Out.WriteLine($"Snapshot {kept.Number} is kept: {result.Protected[kept.Name]}.");
        context.Out.WriteLine(
            $"{Plural.Count(result.Kept.Count, "snapshot")} kept. {StatusTable.Bytes(result.FreedBytes)} {verb} freed.");
        if (result.RetainedBytes > 0)
        {
            context.Error.WriteLine(
                $"s3d: warning: {RepositoryLocation.RetentionWarning(repository.Name, result.RetainedBytes)}");
        }
    }

    private static Command Verify(CommandContext context)
    {
        Option<string?> at = RepositoryOptions.At("all snapshots");
        var keys = new SnapshotKeyOptions(
            context, "Also decrypt all metadata and data of the newest snapshot (or that of --at) with this master key.");
        var command = new Command("verify", "Verify all files of the snapshots against their checksums.")
        {
            at, keys.Files, keys.Passphrase,
        };
        return ReadingVerb(context, command, async (repository, flags, cancel) =>
        {
            List<string> names = flags.GetValue(at) is { } one
                ? [(await repository.FindAsync(one, cancel)).Name]
                : await repository.NamesAsync(cancel);
            if (names.Count == 0)
                throw Failed($"{repository.Name} has no finished snapshot; run a backup");
            using MasterKeys? masters = await keys.LoadAsync(flags, repository, names[^1], cluster: null, cancel);
            Dictionary<string, string> results = [];
            int damaged = await CountDamagedAsync(context.Out, repository, names, results, cancel);
            await RecordAsync(context, repository, results, cancel);
            if (damaged > 0)
                throw Failed($"found damage in {Plural.Count(damaged, "snapshot")}; run 's3d admin backup' once with --copy-all");
            SnapshotManifest last = await repository.ManifestAsync(names[^1], cancel);
            long lostVersions = masters is null ? 0
                : await TrialRestoreAsync(context.Out, RestoreSource.Open(repository, last, masters), masters, cancel);
            bool isGood = last.IsComplete && lostVersions == 0;
            if (masters is not null)
            {
                await RecordAsync(
                    context, repository, new() { [last.Name] = isGood ? Verification.Decrypted : Verification.Failed }, cancel);
            }

            if (isGood)
                return ExitCode.Ok;
            string missing = last.IsComplete ? Plural.Count(lostVersions, "version") : last.MissingData;
            throw Failed($"snapshot {last.Number} lacks {missing}; back up again when the cluster has the data");
        });
    }

    // A read-only repository can still be verified.
    private static async Task RecordAsync(
        CommandContext context, Repository repository, Dictionary<string, string> results, CancellationToken cancel)
    {
        try
        {
            await new VerificationRecords(repository).WriteAsync(results, context.Time.GetUtcNow(), cancel);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or RepositoryException
            or StartupException)
        {
            context.Error.WriteLine($"s3d: warning: cannot record the result for the console: {error.Message}");
        }
    }

    // Prints the state of each snapshot, adds it to the results, and returns how many are damaged.
    private static async Task<int> CountDamagedAsync(
        TextWriter output, Repository repository, List<string> names, Dictionary<string, string> results,
        CancellationToken cancel)
    {
        var check = new RepositoryCheck(repository);
        int damaged = 0;
        foreach (string name in names)
        {
            IReadOnlyList<string> faults = await check.FaultsAsync(name, cancel);
            if (faults.Count == 0)
            {
                SnapshotManifest manifest = await repository.ManifestAsync(name, cancel);
                results[name] = manifest.IsComplete ? Verification.Intact : Verification.Failed;
                output.WriteLine(manifest.IsComplete
                    ? $"Snapshot {name} is intact." : $"Snapshot {name} is incomplete: it lacks {manifest.MissingData}.");
                continue;
            }

            damaged++;
            results[name] = Verification.Failed;
            output.WriteLine($"Snapshot {name} has {Plural.Count(faults.Count, "damaged file")}:");
            foreach (string fault in faults.Take(FaultsShownMax))
                output.WriteLine($"  {fault}");
        }

        output.WriteLine($"Read {StatusTable.Bytes(check.ReadBytes)}.");
        return damaged;
    }

    // Lists the versions that the snapshot lacks, and returns their number.
    private static async Task<long> TrialRestoreAsync(
        TextWriter output, OpenSnapshot snapshot, MasterKeys masters, CancellationToken cancel)
    {
        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile rows = await snapshot.FetchAsync(file, cancel);
        await using IBackupData data = snapshot.Data(_ => { }, _ => { }, cancel);
        var tables = new BackupRows(rows);
        LostData missing = await TrialRestore.RunAsync(tables, data, masters, cancel);
        long lost = RestoreReport.List(output, missing.Versions(tables))
            + RestoreReport.ListHistory(output, missing.History(tables));

        // The manifests of older versions do not name these.
        if (snapshot.Manifest.Unlisted.Count == 0)
            snapshot.Manifest.Unlisted.AddRange(tables.UnlistedBuckets());
        output.WriteLine($"The master key decrypts the metadata and the data of snapshot {snapshot.Manifest.Number}.");
        return lost;
    }

    private static StartupException Failed(string message) => new(message, ExitCode.Failed);
}

/// <summary>A snapshot as <c>list --json</c> prints it. Fields may be added, but never changed or removed.</summary>
internal sealed record SnapshotSummary(
    long Number, string Name, string Cluster, DateTimeOffset Began, DateTimeOffset Ended, ulong Rows, long DataBytes,
    long WrittenBytes, long Unreadable, long Remote, IReadOnlyList<string> MasterKeys)
{
    public bool Complete => Unreadable == 0 && Remote == 0 && UnlistedBuckets == 0;

    public int UnlistedBuckets { get; init; }

    public bool Pinned { get; init; }

    public static SnapshotSummary Of(SnapshotManifest manifest) => new(
        manifest.Number, manifest.Name, manifest.Cluster, manifest.Began,
        DateTimeOffset.FromUnixTimeMilliseconds(manifest.EndedMs), manifest.Rows, manifest.DataBytes, manifest.WrittenBytes,
        manifest.Unreadable, manifest.Remote, manifest.MasterKeys)
    { UnlistedBuckets = manifest.Unlisted.Count };
}

/// <summary>The JSON form of <see cref="SnapshotSummary"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(List<SnapshotSummary>))]
internal sealed partial class SnapshotJson : JsonSerializerContext;
