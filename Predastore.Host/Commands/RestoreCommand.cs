using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d restore</c>: makes the folders of a stopped node, from a backup or from what is left of a group that lost its majority.</summary>
internal static class RestoreCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string[]> from = new("--from")
        {
            Description = "A repository or a single backup (DIR or s3://BUCKET/PREFIX), or the metadata folders of the nodes that are left. They are only read.",
            HelpName = "PLACE", AllowMultipleArgumentsPerToken = true,
        };
        Option<bool> fromDisks = new("--from-disks")
        {
            Description = "Rebuild the metadata from its copies on the data disks. Existing metadata is set aside.",
        };
        Option<bool> list = new("--list") { Description = "With --from-disks: show the copies, and change nothing." };
        Option<string?> copy = new("--copy")
        {
            Description = "With --from-disks: restore the history of this copy. A name from --list, or the directory of a copy.",
            HelpName = "NAME",
        };
        Option<uint> node = new("--node") { Description = "The node that gets the folders.", HelpName = "N" };
        Option<string[]> server = new("--server")
        {
            Description = "The folders of an 's3d server', as many as it had. Surviving shards are verified and kept.",
            HelpName = "DIR", AllowMultipleArgumentsPerToken = true,
        };
        Option<string?> config = new("--config", "-c")
        {
            Description = "Restore the folders that this cluster file gives the node.",
            HelpName = "FILE",
        };
        Option<string?> output = new("--out") { Description = "Make only a metadata folder, at this path.", HelpName = "DIR" };
        Option<bool> accept = new("--accept-loss", "--yes") { Description = "Do not ask: what is not in these folders is lost." };
        Option<bool> replace = new(RestoreTarget.ReplaceFlag)
        {
            Description = "Restore over an existing store. Its metadata is set aside, and its object data is kept.",
        };
        Option<bool> skip = new("--skip-verify") { Description = "Check only that surviving shards exist; do not read them." };
        Option<string?> at = RepositoryOptions.At();
        var flags = new NodeFlagOptions();
        var command = new Command("restore", "Restore a stopped server or node, and verify its object data.")
        {
            from, at, fromDisks, list, copy, node, config, server, flags.BasePath, flags.Keys, output, accept, replace, skip,
        };
        foreach (Command verb in RestoreVerbs.Create(context))
            command.Subcommands.Add(verb);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, async () =>
        {
            (string[] sources, uint number, string? file) = (result.GetValue(from) ?? [], result.GetValue(node), result.GetValue(config));
            string? folder = result.GetValue(output) is { Length: > 0 } path ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) : null;
            var paths = new NodeFlags { BasePath = result.GetValue(flags.BasePath), EncryptionKeyFiles = result.GetValue(flags.Keys) ?? [] };
            if (Misuse() is { } misuse)
                throw new StartupException(misuse, ExitCode.Usage);
            using RestoreTarget target = Target();
            var restorer = new Restorer(context, result.GetValue(accept)) { SkipsContent = result.GetValue(skip) };
            if (result.GetValue(list))
            {
                new FoundCopies(target, context.Out).List();
                return ExitCode.Ok;
            }

            if (result.GetValue(fromDisks))
            {
                using var restore = new CopyRestore(target, context.Out);
                return await restore.RunAsync(restorer, result.GetValue(copy), cancel);
            }

            if (result.GetValue(at) is null && !sources.Any(RestoreSource.IsAt))
                return await SurvivorRestore.RunAsync(restorer, target, sources, cancel);
            using RestoreSource backup = sources is [var only]
                ? await RestoreSource.OpenAsync(only, result.GetValue(at), target.Masters, paths, context, cancel)
                : throw new StartupException("--from can name one backup only", ExitCode.Usage);
            return await restorer.RunAsync(target, backup, cancel);

            string? Misuse() => (result.GetValue(fromDisks), result.GetValue(list), result.GetValue(copy)) switch
            {
                var (disks, _, _) when disks == sources.Length > 0 => "give either --from PLACE or --from-disks",
                (false, true, _) or (false, _, not null) => "--list and --copy need --from-disks",
                (true, true, not null) => "give either --list or --copy",
                (true, _, _) when (folder ?? result.GetValue(at)) is not null
                    || (file is null && result.GetValue(server) is null or [])
                    => "--from-disks takes --server DIR..., or --config FILE and --node N, and neither --out nor --at",
                _ => null,
            };

            RestoreTarget Target()
            {
                bool replaces = result.GetValue(replace) || result.GetValue(fromDisks);
                if (result.GetValue(server) is [_, ..] disks)
                {
                    return number != 0 || (file ?? folder ?? paths.BasePath) is not null
                        ? throw new StartupException("--server takes no --node, --config, --out or --base-path", ExitCode.Usage)
                        : RestoreTarget.OfServer(disks, paths, context.Environment, replaces);
                }

                if (number == 0)
                    throw new StartupException("--node must be the number of a node", ExitCode.Usage);
                if (file is null == folder is null)
                {
                    throw new StartupException(
                        "give either --config FILE to restore a node, or --out DIR to make only a metadata folder",
                        ExitCode.Usage);
                }

                return folder is not null ? RestoreTarget.OfDirectory(folder, number, replaces)
                    : RestoreTarget.OfNode(ClusterFile.Load(file!), number, paths, context.Environment, replaces);
            }
        }));
        return command;
    }
}
