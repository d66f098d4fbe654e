using System.CommandLine;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin backup</c>: metadata, settings and data in a folder or bucket, while the cluster serves.</summary>
internal static class BackupCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string> output = new("--out")
        {
            Description = "A new folder, or s3://BUCKET/PREFIX in the store that $AWS_ENDPOINT_URL and the other variables of the AWS tools name.",
            HelpName = "PLACE", Required = true,
        };
        Option<bool> metadataOnly = new("--metadata-only") { Description = "Leave out the data of objects. Such a backup helps only while the disks are there." };
        var command = new Command("backup", "Copy metadata, cluster file and the encrypted data of all objects, while the cluster serves.") { output, metadataOnly };
        var target = new TargetOptions();
        target.AddTo(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            using IBackupPlace place =
                IBackupPlace.Open(result.GetRequiredValue(output), context.Environment, context.Time, context.Error);
            using var writer = new BackupWriter(target.Read(result, context), place, context);
            BackupNote note = await writer.WriteAsync(target.ConfigOf(result), !result.GetValue(metadataOnly), cancel);
            string data = note.Data is null ? "no" : $"{note.Data.Bytes / (double)(1 << 20):0.#} MiB of";
            context.Out.WriteLine($"{place.Name} has cluster {note.Cluster} as of {note.Began:yyyy-MM-dd HH:mm:ss} UTC: {note.Rows} rows of metadata, and {data} data.");
            context.Out.WriteLine($"It is worth nothing without the master key {string.Join(" and ", note.MasterKeys)}, which is not in it. Keep a copy of the key elsewhere.");
            return note.Unreadable == 0 ? ExitCode.Ok
                : throw new StartupException($"the backup lacks {note.Unreadable} objects or parts that the cluster could not read; look at 's3d admin census'", ExitCode.Failed);
        }));
        return command;
    }
}
