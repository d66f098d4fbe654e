using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin;

/// <summary>Creates an admin command that calls several actions, for example to confirm or to poll.</summary>
internal static class AdminDialog
{
    public delegate Task Work(StatusTarget cluster, bool isJson, ParseResult flags, CancellationToken cancel);

    public static Command Command(CommandContext context, string name, AdminContract action, Option[] options, Work run)
    {
        Option<bool> json = CommonOptions.Json();
        var command = new Command(name, action.Description);
        foreach (Option option in options)
            command.Options.Add(option);

        var target = new TargetOptions();
        target.AddTo(command);
        command.Options.Add(json);
        command.SetAction((flags, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            await run(target.Read(flags, context), flags.GetValue(json), flags, cancel);
            return ExitCode.Ok;
        }));
        return command;
    }
}
