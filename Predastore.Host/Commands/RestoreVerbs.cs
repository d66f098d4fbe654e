using System.CommandLine;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary><c>s3d restore object</c> and <c>s3d restore cluster-file</c>: single things from a repository.</summary>
internal static class RestoreVerbs
{
    public static IEnumerable<Command> Create(CommandContext context) => [Objects(context), ClusterFile(context)];

    private static Command Objects(CommandContext context)
    {
        (Option<string> from, Option<string?> at) = (RepositoryOptions.Place("--from"), RepositoryOptions.At());
        Option<string> bucket = new(
            "--bucket")
        { Description = "The bucket in the snapshot.", HelpName = "NAME", Required = true };
        Option<string?> key = new("--key") { Description = "Restore the versions of this key.", HelpName = "KEY" };
        Option<string?> prefix = new(
            "--prefix")
        { Description = "Restore all keys that begin so. '' is the whole bucket.", HelpName = "TEXT" };
        Option<string?> to = new("--to") { Description = "Restore into this bucket, which must exist.", HelpName = "NAME" };
        Option<bool> current = new("--make-current")
        {
            Description =
                "Put a copy on top of what was written or deleted since. Without versioning, this overwrites the object.",
        };
        var command = new Command("object", "Bring objects back into the running cluster, with their version ids and times.")
        {
            from, at, bucket, key, prefix, to, current,
        };
        var target = new TargetOptions();
        target.AddTo(command);
        command.SetAction((flags, cancel) => RepositoryOptions.UseAsync(context, flags.GetRequiredValue(from), async repository =>
        {
            if (flags.GetValue(key) is null == flags.GetValue(prefix) is null)
                throw new StartupException("give either --key KEY or --prefix TEXT", ExitCode.Usage);
            string source = flags.GetRequiredValue(bucket);
            var wanted = new WantedObjects(
                source, flags.GetValue(key), flags.GetValue(prefix) ?? "", flags.GetValue(to) ?? source, flags.GetValue(current));
            using var restorer = new ObjectRestorer(target.Read(flags, context), wanted, context);
            return await restorer.RunAsync(repository, await repository.FindAsync(flags.GetValue(at), cancel), cancel);
        }, cancel));
        return command;
    }

    private static Command ClusterFile(CommandContext context)
    {
        (Option<string> from, Option<string?> at) = (RepositoryOptions.Place("--from"), RepositoryOptions.At());
        Option<string[]> keys = new NodeFlagOptions().Keys;
        Option<string> output = new("--out") { Description = "A new file.", HelpName = "FILE", Required = true };
        var command = new Command("cluster-file", "Write the cluster file that a snapshot keeps.") { from, at, keys, output };
        command.SetAction((flags, cancel) => RepositoryOptions.UseAsync(context, flags.GetRequiredValue(from), async repository =>
        {
            using MasterKeys masters = MasterKeys.Load(
                NodeOptionsResolver.MasterKeyFiles(
                    new NodeFlags { EncryptionKeyFiles = flags.GetValue(keys) ?? [] }, context.Environment));
            OpenSnapshot snapshot = RestoreSource.Open(
                repository, await repository.FindAsync(flags.GetValue(at), cancel), masters);
            if (snapshot.ClusterFile.IsEmpty)
                throw new StartupException(
                    "this snapshot has no cluster file, because it was made without --config", ExitCode.Refused);
            PrivateFile.WriteNew(flags.GetRequiredValue(output), snapshot.ClusterFile.Span);
            context.Out.WriteLine($"{flags.GetValue(output)} is the cluster file of snapshot {snapshot.Note.Number}.");
            return ExitCode.Ok;
        }, cancel));
        return command;
    }
}
