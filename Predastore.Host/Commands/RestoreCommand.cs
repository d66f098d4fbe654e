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
            HelpName = "PLACE", Required = true, AllowMultipleArgumentsPerToken = true,
        };
        Option<uint> node = new("--node") { Description = "The node that gets the folders.", HelpName = "N" };
        Option<string[]> server = new("--server")
        {
            Description = "The folders of an 's3d server', as many as it had. If some still have objects, only the metadata is restored.",
            HelpName = "DIR", AllowMultipleArgumentsPerToken = true,
        };
        Option<string?> config = new("--config", "-c") { Description = "Fill all empty folders that this cluster file gives the node, with the data of objects.", HelpName = "FILE" };
        Option<string?> output = new("--out") { Description = "Make only a metadata folder, at this path.", HelpName = "DIR" };
        Option<bool> accept = new("--accept-loss") { Description = "Do not ask: what is not in these folders is lost." };
        Option<string?> at = RepositoryOptions.At();
        var flags = new NodeFlagOptions();
        var command = new Command("restore", "Fill an empty node from a backup, or make a metadata folder after a majority of them was lost.")
        {
            from, at, node, config, server, flags.BasePath, flags.Keys, output, accept,
        };
        foreach (Command verb in RestoreVerbs.Create(context))
            command.Subcommands.Add(verb);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, async () =>
        {
            (string[] sources, uint number, string? file) = (result.GetRequiredValue(from), result.GetValue(node), result.GetValue(config));
            string? folder = result.GetValue(output) is { Length: > 0 } path ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) : null;
            var paths = new NodeFlags { BasePath = result.GetValue(flags.BasePath), EncryptionKeyFiles = result.GetValue(flags.Keys) ?? [] };
            if (result.GetValue(server) is [_, ..] disks)
            {
                if (sources.Length > 1 || number != 0 || (file ?? folder ?? paths.BasePath) is not null)
                    throw new StartupException("--server takes one backup, and no --node, --config, --out or --base-path", ExitCode.Usage);
                using RestoreSource backup = await RestoreSource.OpenAsync(sources[0], result.GetValue(at), paths, context, cancel);
                return await new Restorer(context, 1, result.GetValue(accept)).FillServerAsync(backup, disks, paths, cancel);
            }

            if (number == 0)
                throw new StartupException("--node must be the number of a node", ExitCode.Usage);
            if (file is null == folder is null)
                throw new StartupException("give either --config FILE to fill an empty node, or --out DIR to make only a metadata folder", ExitCode.Usage);
            var restorer = new Restorer(context, number, result.GetValue(accept));
            if (folder is not null)
            {
                EmptyNode.RequireEmpty(folder);
                if (result.GetValue(at) is null && !sources.Any(RestoreSource.IsAt))
                    return await restorer.SeedAsync(sources, folder, cancel);
            }

            using RestoreSource place = sources is [var only]
                ? await RestoreSource.OpenAsync(only, result.GetValue(at), paths, context, cancel)
                : throw new StartupException("--from can name one backup only", ExitCode.Usage);
            if (folder is not null)
                return await restorer.SeedAsync(place, folder, cancel);
            using var empty = new EmptyNode(ClusterFile.Load(file!), number, paths, context.Environment);
            return await restorer.FillAsync(place, empty, cancel);
        }));
        return command;
    }
}
