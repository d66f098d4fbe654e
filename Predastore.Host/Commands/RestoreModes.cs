using System.CommandLine;
using System.CommandLine.Parsing;
using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The subcommands of <c>s3d restore</c> that work on the directories of a stopped node.</summary>
internal static class RestoreModes
{
    public static IEnumerable<Command> Create(CommandContext context)
        => [Server(context), Node(context), Metadata(context), FromDisks(context), ListCopies(context)];

    private static Command Server(CommandContext context)
    {
        Argument<string[]> directories = new("DIR")
        {
            Description = "All data directories of the server, with an empty one for each lost disk. {1...4} expands to four.",
            Arity = ArgumentArity.OneOrMore,
        };

        // With several values, --from would take the directories that follow it.
        var flags = new RestoreFlags { From = { Required = true, AllowMultipleArgumentsPerToken = false } };
        flags.From.Description = "A repository or a full backup (a directory, or s3://BUCKET/PREFIX), or a surviving metadata "
            + "directory (repeat the flag for several). It is only read.";
        var command = new Command(
            "server", "Restore a stopped 's3d server' from a backup. Surviving shards are verified and kept.")
        {
            directories, flags.From, flags.At, flags.Keys, flags.Passphrase, flags.Replace, flags.SkipVerify, flags.Accept,
        };
        return WithAction(command, context, (result, cancel) =>
        {
            string[] words = result.GetRequiredValue(directories);
            if (Array.Find(words, word => word.StartsWith('-')) is { } flag)
                throw new StartupException($"'s3d restore server' has no flag {flag} (--help lists the flags)", ExitCode.Usage);
            RestoreRequest request = flags.Read(result, context) with { ServerDirectories = words };
            return request.RestoreAsync(result.GetRequiredValue(flags.From), result.GetValue(flags.At), cancel);
        });
    }

    private static Command Node(CommandContext context)
    {
        var flags = new RestoreFlags { From = { Required = true }, Config = { Required = true }, Node = { Required = true } };
        var command = new Command(
            "node", "Restore one stopped node of a cluster from a backup. Run it for every node, with the same snapshot.")
        {
            flags.Config, flags.Node, flags.From, flags.At, flags.BasePath, flags.Keys, flags.Replace, flags.SkipVerify,
            flags.Passphrase, flags.Accept,
        };
        return WithAction(command, context, (result, cancel)
            => flags.Read(result, context).RestoreAsync(result.GetRequiredValue(flags.From), result.GetValue(flags.At), cancel));
    }

    private static Command Metadata(CommandContext context)
    {
        var flags = new RestoreFlags { From = { Required = true }, Out = { Required = true }, Node = { Required = true } };
        var command = new Command(
            "metadata", "Create a new metadata directory after the Raft quorum is lost, from the surviving replicas or from a "
                + "backup. The data disks are not touched.")
        {
            flags.Node, flags.Out, flags.From, flags.At, flags.Keys, flags.Passphrase, flags.Replace, flags.Accept,
        };
        return WithAction(command, context, (result, cancel)
            => flags.Read(result, context).RestoreAsync(result.GetRequiredValue(flags.From), result.GetValue(flags.At), cancel));
    }

    private static Command FromDisks(CommandContext context)
    {
        var flags = new RestoreFlags();
        var command = new Command(
            "from-disks", "Rebuild lost metadata from its copies on the data disks of a stopped server or node, without a "
                + "backup. Existing metadata is set aside.")
        {
            flags.Server, flags.Config, flags.Node, flags.BasePath, flags.Copy, flags.Keys, flags.SkipVerify, flags.Accept,
        };
        return WithAction(command, context, (result, cancel)
            => flags.Read(result, context).RestoreFromDisksAsync(result.GetValue(flags.Copy), cancel));
    }

    private static Command ListCopies(CommandContext context)
    {
        var flags = new RestoreFlags();
        var command = new Command(
            "list-copies", "List the metadata copies on the data disks of a stopped server or node, for 'restore from-disks'.")
        {
            flags.Server, flags.Config, flags.Node, flags.BasePath, flags.Keys,
        };
        return WithAction(command, context, (result, _) => Task.FromResult(flags.Read(result, context).ListCopies()));
    }

    private static Command WithAction(
        Command command, CommandContext context, Func<ParseResult, CancellationToken, Task<ExitCode>> work)
    {
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, () =>
        {
            // 's3d restore' has flags of the same names. The parser accepts them, but the subcommand would ignore them.
            var restore = (CommandResult)result.CommandResult.Parent!;
            if (restore.Children.OfType<OptionResult>().FirstOrDefault(option => !option.Implicit) is { } misplaced)
                throw new StartupException($"put {misplaced.Option.Name} after 's3d restore {command.Name}'", ExitCode.Usage);
            return work(result, cancel);
        }));
        return command;
    }
}
