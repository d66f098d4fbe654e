using System.CommandLine;
using System.CommandLine.Parsing;
using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>
/// <c>s3d restore</c>. Without a subcommand, a combination of flags selects one of the <see cref="RestoreModes"/>. Scripts rely
/// on that form, but the help shows only the subcommands.
/// </summary>
internal static class RestoreCommand
{
    public static Command Create(CommandContext context)
    {
        var flags = new RestoreFlags();
        Option<bool> fromDisks = new("--from-disks") { Description = "The same as 's3d restore from-disks'." };
        Option<bool> list = new("--list") { Description = "With --from-disks: the same as 's3d restore list-copies'." };
        var command = new Command(
            "restore", "Restore objects from a backup into the running store; for a whole store, use 's3d recover'. "
                + "The older form without a subcommand (--from or --from-disks, with --server, --config or --out) "
                + "still works.")
        {
            flags.From, flags.At, fromDisks, list, flags.Copy, flags.Node, flags.Config, flags.Server, flags.BasePath, flags.Keys,
            flags.Out, flags.Accept, flags.Replace, flags.SkipVerify,
        };
        foreach (Option option in command.Options)
            option.Hidden = true;
        foreach (Command verb in RestoreModes.Create(context).Concat(RestoreVerbs.Create(context)))
            command.Subcommands.Add(verb);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, () =>
        {
            RestoreRequest request = flags.Read(result, context);
            string[] sources = result.GetValue(flags.From) ?? [];
            (string? at, string? copy, bool lists) = (result.GetValue(flags.At), result.GetValue(flags.Copy), result.GetValue(list));
            if (result.GetValue(fromDisks) == sources.Length > 0)
                throw Usage("choose a subcommand (see 's3d restore --help'), or give either --from LOCATION or --from-disks");
            if (sources.Length > 0)
            {
                if (lists || copy is not null)
                    throw Usage("--list and --copy need --from-disks");
                return request.RestoreAsync(sources, at, cancel);
            }

            if (lists && copy is not null)
                throw Usage("give either --list or --copy");
            if ((request.MetadataDirectory ?? at) is not null)
                throw Usage("--from-disks takes --server DIR..., or --config FILE and --node N, and neither --out nor --at");
            return lists ? Task.FromResult(request.ListCopies()) : request.RestoreFromDisksAsync(copy, cancel);
        }));
        return command;
    }

    /// <summary>
    /// After <c>--from</c> or <c>--server</c> of the form without a subcommand, a word like <c>metadata</c> is a directory. If
    /// the parser took it for one of the <see cref="RestoreModes"/>, this removes that subcommand and returns true.
    /// </summary>
    public static bool RemoveMistakenSubcommand(CommandResult parsed)
        => parsed is { Parent: CommandResult { Command.Name: "restore" } restore, Command.Name: not ("object" or "cluster-file") }
        && restore.Children.Any(child => child is OptionResult { Option.AllowMultipleArgumentsPerToken: true, Implicit: false })
        && restore.Command.Subcommands.Remove(parsed.Command);

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);
}
