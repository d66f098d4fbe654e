using System.CommandLine;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Status;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup</c>: metadata, settings and data in a folder or bucket, while the cluster serves.</summary>
internal static class BackupCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string> repository = RepositoryOptions.Location("--repository", isRequired: false);
        Option<bool> copyAll = new("--copy-all") { Description = "With --repository: copy all data again and reuse no earlier snapshot. Use it after 'backup verify' has found damage." };
        Option<string> output = new("--out")
        {
            Description = "Make a standalone full backup instead of a snapshot: in a new directory, or at s3://BUCKET/PREFIX.", HelpName = "LOCATION",
        };
        Option<bool> metadataOnly = new("--metadata-only") { Description = "With --out: omit the object data. Such a backup is useful only as long as the data disks survive." };
        var command = new Command("backup", "Back up the metadata, the cluster file and the encrypted object data while the cluster is online.")
        {
            repository, copyAll, output, metadataOnly,
        };
        var target = new TargetOptions(command);
        foreach (Command verb in RepositoryCommands.Create(context).Concat(ScheduleCommands.Create(context)))
            command.Subcommands.Add(verb);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, () => (result.GetValue(repository), result.GetValue(output)) switch
        {
            (var place, null) when !result.GetValue(metadataOnly) => AddAsync(place, result, cancel),
            (null, { Length: > 0 } place) when !result.GetValue(copyAll) => CopyAsync(place, result, cancel),
            _ => throw new StartupException("give either --repository LOCATION [--copy-all], or --out LOCATION [--metadata-only]", ExitCode.Usage),
        }));
        return command;

        async Task<ExitCode> AddAsync(string? place, ParseResult result, CancellationToken cancel)
        {
            using IRepositoryFiles files = place is not null ? RepositoryLocation.Open(place, context)
                : await ScheduledRepository.OpenAsync(
                    target.ConfigOf(result, context), () => target.Read(result, context), context, cancel);
            if (place is null)
                await ScheduledRepository.RequireHealthyAsync(target.Read(result, context), context.Time, cancel);
            using var cluster = new RemoteBackupSource(target.Read(result, context), target.ConfigOf(result, context), context);
            SnapshotManifest note = await cluster.WithHoldAsync(async token => await new RepositoryBackup(await Repository.CreateAsync(files, token), cluster, context.Time)
            {
                CopiesAll = result.GetValue(copyAll), OnProgress = new Progress(context.Out, context.Time).Tell,
                OnDamage = text => context.Error.WriteLine($"s3d: warning: {text}"),
                CheckKeys = new SavedKeyRule(context.Error).Check,
            }.RunAsync(token), cancel);
            context.Out.WriteLine($"Snapshot {note.Number} in {files.Name} holds cluster {note.Cluster} as of {TimeText.Format(note.Began)}: "
                + $"{note.Rows} metadata records and {StatusTable.Bytes(note.DataBytes)} of data. This run wrote {StatusTable.Bytes(note.WrittenBytes)}.");
            WarnOfSharedDrive(context, files.Name, cluster.Status!);
            return End(context, BackupNote.Of(note));
        }

        async Task<ExitCode> CopyAsync(string name, ParseResult result, CancellationToken cancel)
        {
            using IRepositoryFiles place = RepositoryLocation.OpenFullBackup(name, context);
            var writer = new BackupWriter(target.Read(result, context), place, context)
            {
                CheckKeys = new SavedKeyRule(context.Error).Check,
            };
            BackupNote note = await writer.WriteAsync(target.ConfigOf(result, context), !result.GetValue(metadataOnly), cancel);
            string data = note.Data is null ? "no" : $"{note.Data.Bytes / (double)(1 << 20):0.#} MiB of";
            context.Out.WriteLine($"{place.Name} holds cluster {note.Cluster} as of {TimeText.Format(note.Began)}: {note.Rows} metadata records and {data} data.");
            WarnOfSharedDrive(context, place.Name, writer.Status!);
            return End(context, note);
        }
    }

    private static void WarnOfSharedDrive(CommandContext context, string place, ClusterStatus status)
    {
        if (!BackupBucket.Is(place)
            && DataDrives.Below(place, status.Storages.Select(disk => (disk.Path, disk.FileSystem))) is { } data)
            context.Error.WriteLine($"s3d: warning: {place} is on the same drive as the data in {data}; copy it elsewhere");
    }

    private static ExitCode End(CommandContext context, BackupNote note)
    {
        (IEnumerable<string> keys, long remote, long unreadable) = (note.MasterKeys, note.Remote, note.Unreadable);
        context.Out.WriteLine($"A restore needs the master key {string.Join(" and ", keys)}, which " + (note.SealedKeys is null
            ? "is not in the backup. Keep your copy of the key elsewhere."
            : "the backup holds under the recovery passphrase. Keep that passphrase elsewhere."));
        if (remote > 0)
        {
            context.Out.WriteLine($"The backup is incomplete. It lacks the data of {Plural.Count(remote, "version")} still in the "
                + "migration source. Keep the source until a later backup has them, and back up again after a reclaim.");
        }

        if (note.Unlisted is { } unlisted)
        {
            context.Out.WriteLine($"The backup is incomplete. It lacks {SnapshotManifest.UnlistedText(unlisted)}. "
                + "Keep the source until a later backup has them.");
        }

        return unreadable == 0 ? ExitCode.Ok
            : throw new StartupException($"the backup lacks {unreadable} objects or parts that the cluster could not read; run 's3d admin fsck'", ExitCode.Failed);
    }
}
