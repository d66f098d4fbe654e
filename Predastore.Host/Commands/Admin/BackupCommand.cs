using System.CommandLine;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Backups;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup</c>: metadata, settings and data in a folder or bucket, while the cluster serves.</summary>
internal static class BackupCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string> repository = RepositoryOptions.Place("--repository", isRequired: false);
        Option<bool> copyAll = new("--copy-all") { Description = "Build on no earlier snapshot of the repository, because one is damaged." };
        Option<string> output = new("--out")
        {
            Description = "Make a single full backup, and use no repository: in a new folder, or at s3://BUCKET/PREFIX.", HelpName = "PLACE",
        };
        Option<bool> metadataOnly = new("--metadata-only") { Description = "With --out: leave out the data of objects. Such a backup helps only while the disks are there." };
        var command = new Command("backup", "Copy metadata, cluster file and the encrypted data of all objects, while the cluster serves.")
        {
            repository, copyAll, output, metadataOnly,
        };
        var target = new TargetOptions();
        target.AddTo(command);
        foreach (Command verb in RepositoryCommands.Create(context).Concat(ScheduleCommands.Create(context)))
            command.Subcommands.Add(verb);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, () => (result.GetValue(repository), result.GetValue(output)) switch
        {
            ({ } place, null) when !result.GetValue(metadataOnly) => AddAsync(place, result, cancel),
            (null, { } place) when !result.GetValue(copyAll) => CopyAsync(place, result, cancel),
            _ => throw new StartupException("give either --repository PLACE [--copy-all], or --out PLACE [--metadata-only]", ExitCode.Usage),
        }));
        return command;

        async Task<ExitCode> AddAsync(string place, ParseResult result, CancellationToken cancel)
        {
            using IRepositoryFiles files = RepositoryLocation.Open(place, context.Environment, context.Time, context.Error);
            using var cluster = new RemoteCluster(target.Read(result, context), target.ConfigOf(result), context);
            SnapshotManifest note = await cluster.HoldingAsync(async token => await new RepositoryBackup(await Repository.CreateAsync(files, token), cluster, context.Time)
            {
                CopiesAll = result.GetValue(copyAll), Reached = new Progress(context.Out, context.Time).Tell,
            }.RunAsync(token), cancel);
            context.Out.WriteLine($"Snapshot {note.Number} of {files.Name} has cluster {note.Cluster} as of {note.Began:yyyy-MM-dd HH:mm:ss} UTC: "
                + $"{note.Rows} rows of metadata, and {StatusTable.Bytes(note.DataBytes)} of data. This run wrote {StatusTable.Bytes(note.WrittenBytes)}.");
            return End(context, note.MasterKeys, note.Remote, note.Unreadable);
        }

        async Task<ExitCode> CopyAsync(string name, ParseResult result, CancellationToken cancel)
        {
            using IBackupPlace place = IBackupPlace.Open(name, context.Environment, context.Time, context.Error);
            BackupNote note = await new BackupWriter(target.Read(result, context), place, context).WriteAsync(target.ConfigOf(result), !result.GetValue(metadataOnly), cancel);
            string data = note.Data is null ? "no" : $"{note.Data.Bytes / (double)(1 << 20):0.#} MiB of";
            context.Out.WriteLine($"{place.Name} has cluster {note.Cluster} as of {note.Began:yyyy-MM-dd HH:mm:ss} UTC: {note.Rows} rows of metadata, and {data} data.");
            return End(context, note.MasterKeys, note.Remote, note.Unreadable);
        }
    }

    private static ExitCode End(CommandContext context, IEnumerable<string> keys, long remote, long unreadable)
    {
        context.Out.WriteLine($"It is worth nothing without the master key {string.Join(" and ", keys)}, which is not in it. Keep a copy of the key elsewhere.");
        if (remote > 0)
        {
            context.Out.WriteLine($"The backup is incomplete. It has no bytes of {remote} versions that are still in the store "
                + "you move from. Keep that store until a later backup has them.");
        }

        return unreadable == 0 ? ExitCode.Ok
            : throw new StartupException($"the backup lacks {unreadable} objects or parts that the cluster could not read; look at 's3d admin census'", ExitCode.Failed);
    }
}
