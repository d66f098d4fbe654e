using System.CommandLine;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Files;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary><c>s3d restore object</c>, <c>cluster-file</c> and <c>master-key</c>: individual items from a backup.</summary>
internal static class RestoreVerbs
{
    public static IEnumerable<Command> Create(CommandContext context)
        => [Objects(context), KeyFile(context), ClusterFile(context)];

    private static Command Objects(CommandContext context)
    {
        (Option<string> from, Option<string?> at) = (RepositoryOptions.Location("--from"), RepositoryOptions.At());
        Option<string> bucket = new("--bucket")
        {
            Description = "The bucket in the snapshot.",
            HelpName = "NAME",
            Required = true,
        };
        Option<string?> key = new("--key") { Description = "Restore all versions of this key.", HelpName = "KEY" };
        Option<string?> prefix = new("--prefix")
        {
            Description = "Restore all keys with this prefix.",
            HelpName = "TEXT",
        };
        Option<string?> to = new("--to") { Description = "Restore into this bucket.", HelpName = "NAME" };
        Option<bool> all = CommonOptions.Switch("--all", "Restore the whole bucket.");
        Option<bool> create = CommonOptions.Switch(
            "--create-bucket", "If the bucket is missing, create it in your account, with versioning and Object Lock if it had "
                + "them. Its policy and other settings are not restored.");
        Option<bool> current = new("--make-current")
        {
            Description = "If a key has a newer version or a delete marker, make a copy of the restored version current. "
                + "A missing object comes back without this. Without versioning, this overwrites the newer object.",
        };
        var keys = new SnapshotKeyOptions(context, SnapshotKeyOptions.AfterRotation);
        var command = new Command("object", "Restore objects into the running cluster, with their version IDs and times.")
        {
            from, at, bucket, key, prefix, all, to, create, current, keys.Files, keys.Passphrase,
        };
        var target = new TargetOptions(command);
        command.SetAction((flags, cancel) => RepositoryOptions.UseAsync(context, flags.GetRequiredValue(from), async repository =>
        {
            bool[] given = [flags.GetValue(key) is not null, flags.GetValue(prefix) is not null, flags.GetValue(all)];
            if (given.Count(isGiven => isGiven) != 1)
                throw new StartupException("give one of --key KEY, --prefix TEXT and --all", ExitCode.Usage);
            string source = flags.GetRequiredValue(bucket);
            var selection = new ObjectSelection(
                source, flags.GetValue(key), flags.GetValue(prefix) ?? "", flags.GetValue(to) ?? source, flags.GetValue(current));
            SnapshotManifest manifest = await repository.FindAsync(flags.GetValue(at), cancel);
            StatusTarget cluster = target.Read(flags, context);
            using MasterKeys? saved = await keys.LoadAsync(flags, repository, manifest.Name, cluster, cancel);
            using var restorer = new ObjectRestorer(cluster, selection, context, saved)
            {
                CreatesBucket = flags.GetValue(create),
            };
            ExitCode result = await restorer.RunAsync(repository, manifest, cancel);
            return flags.GetValue(key) is not null || !manifest.Unlisted.Contains(source) ? result : throw new StartupException(
                $"snapshot {manifest.Number} lacks {SnapshotManifest.UnlistedText([source])}; try a later --at", ExitCode.Failed);
        }, cancel));
        return command;
    }

    private static Command KeyFile(CommandContext context)
    {
        (Option<string> from, Option<string?> at) = (RepositoryOptions.Location("--from"), RepositoryOptions.At());
        var passphrase = new PassphraseOption("A file with the recovery passphrase.") { Required = true };
        Option<string> output = new("--out") { Description = "The key file to create.", HelpName = "FILE", Required = true };
        var command = new Command("master-key", "Extract the master key from a backup, with the recovery passphrase.")
        {
            from, at, passphrase, output,
        };
        command.SetAction((flags, cancel) => RepositoryOptions.GuardAsync(context, async () =>
        {
            using IRepositoryFiles files = RepositoryLocation.Open(flags.GetRequiredValue(from), context);
            PrivateFile.WriteNew(
                flags.GetRequiredValue(output), await passphrase.Read(flags)!.KeysAsync(files, flags.GetValue(at), cancel));
            context.Out.WriteLine($"Wrote the master key of {files.Name} to {flags.GetValue(output)}.");
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command ClusterFile(CommandContext context)
    {
        (Option<string> from, Option<string?> at) = (RepositoryOptions.Location("--from"), RepositoryOptions.At());
        var keys = new SettingFlags(NodeSetting.MasterKeyFiles);
        Option<string> output = new("--out") { Description = "The file to create.", HelpName = "FILE", Required = true };
        var command = new Command("cluster-file", "Extract the cluster file from a snapshot.") { from, at, output };
        keys.AddTo(command);
        command.SetAction((flags, cancel) => RepositoryOptions.UseAsync(context, flags.GetRequiredValue(from), async repository =>
        {
            using MasterKeys masters = SavedKeyFiles.Load(FileSetting.RequireKeyFiles(keys.Read(flags, context.Environment)));
            OpenSnapshot snapshot = RestoreSource.Open(
                repository, await repository.FindAsync(flags.GetValue(at), cancel), masters);
            if (snapshot.ClusterFile.IsEmpty)
                throw new StartupException("this snapshot has no cluster file: it was made without --config", ExitCode.Refused);
            PrivateFile.WriteNew(flags.GetRequiredValue(output), snapshot.ClusterFile.Span);
            context.Out.WriteLine($"Wrote the cluster file of snapshot {snapshot.Manifest.Number} to {flags.GetValue(output)}.");
            return ExitCode.Ok;
        }, cancel));
        return command;
    }
}
