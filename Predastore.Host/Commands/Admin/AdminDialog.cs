using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin;

/// <summary>Creates an admin command that calls several actions, for example to confirm or to poll.</summary>
internal static class AdminDialog
{
    public delegate Task<ExitCode> Work<TRequest>(
        StatusTarget cluster, bool isJson, TRequest request, ParseResult flags, CancellationToken cancel);

    /// <summary>It has the flags that the contract declares, and these options.</summary>
    public static Command Command<TRequest, TAnswer>(
        CommandContext context, string name, AdminContract<TRequest, TAnswer> action, Option[] options, Work<TRequest> run)
        => Command(context, name, action, options, _ => run);

    /// <summary>The same. <paramref name="prepare"/> checks the options before any file is read.</summary>
    public static Command Command<TRequest, TAnswer>(
        CommandContext context, string name, AdminContract<TRequest, TAnswer> action, Option[] options,
        Func<ParseResult, Work<TRequest>> prepare)
    {
        Option<bool> json = CommonOptions.Json();
        var command = new Command(name, action.Description);
        var declared = new RequestOptions(action, context.Time);
        foreach (Option option in declared.Options.Concat([.. options, json]))
            command.Options.Add(option);
        var target = new TargetOptions(command);
        command.SetAction((flags, cancel) => CommandLine.GuardAsync(context, ()
            => prepare(flags)(target.Read(flags, context), flags.GetValue(json), declared.Read<TRequest>(flags), flags, cancel)));
        return command;
    }

    /// <summary>For work that reports every failure with an exception.</summary>
    public static async Task<ExitCode> OkAfterAsync(Task work)
    {
        await work;
        return ExitCode.Ok;
    }
}
