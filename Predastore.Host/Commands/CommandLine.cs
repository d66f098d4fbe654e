using System.CommandLine;
using System.CommandLine.Help;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Commands.Admin;
using Predastore.Host.Commands.Help;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary>The commands of <c>s3d</c>. Every failure is one line on stderr and an exit code that is not 0.</summary>
internal static class CommandLine
{
    /// <summary>All commands with their flags.</summary>
    public static RootCommand Create(CommandContext context)
    {
        RootCommand root = RunCommand.Create(context);
        root.Subcommands.Add(ServerCommand.Create(context));
        root.Subcommands.Add(TokenCommand.Create(context));
        root.Subcommands.Add(SetupCommand.Create(context));
        root.Subcommands.Add(StatusCommand.Create(context));
        Command admin = AdminCommand.Create(context);
        root.Subcommands.Add(admin);
        // 's3d site' is short for 's3d admin site'.
        root.Subcommands.Add(admin.Subcommands.Single(command => command.Name == "site"));
        root.Subcommands.Add(new GrowCommand(context).Create());
        root.Subcommands.Add(CertsCommand.Create(context));
        root.Subcommands.Add(KeygenCommand.Create(context));
        root.Subcommands.Add(RootSecretCommand.Create(context));
        root.Subcommands.Add(WaitCommand.Create(context));
        root.Subcommands.Add(SupportCommand.Create(context));
        root.Subcommands.Add(CheckCommand.Create(context));
        root.Subcommands.Add(new RecoverCommand(context).Create());
        root.Subcommands.Add(RestoreCommand.Create(context));
        root.Subcommands.Add(new BucketCommands(context).Create());
        root.Subcommands.Add(new ProfileCommands(context).Create());
        root.Subcommands.Add(VersionCommand.Create(context));
        root.Subcommands.Add(Completion.Create(context));
        root.Subcommands.Add(HelpCommand.Create(context, root));
        root.AddShortNames();
        root.Options.OfType<HelpOption>().Single().Action = new PrintHelp(context, root);
        return root;
    }

    public static async Task<int> RunAsync(string[] args, CommandContext context)
    {
        // If an error cannot be printed, the exit code must still report it.
        var error = new LastingWriter(context.Error);
        context = context with { Out = new TerminalWriter(context.Out), Error = new TerminalWriter(error) };
        if (args is [Completion.Request, .. var words])
        {
            return await GuardAsync(context, () =>
            {
                foreach (string candidate in Completion.Of(Create(context), words, new ProfileStore(context.Environment)))
                    context.Out.WriteLine(candidate);
                return Task.FromResult(ExitCode.Ok);
            });
        }

        ParseResult result = Parse(Create(context), args);
        if (result.Errors.Count > 0)
            return Fail(context, ExitCode.Usage, UsageError.Of(result));
        return await result.InvokeAsync(new InvocationConfiguration
        {
            Output = context.Out,
            Error = context.Error,
            // Signals and errors are handled here, the same way for every command.
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        });
    }

    /// <summary>Runs a command's work and turns what it throws into one line and an exit code.</summary>
    public static async Task<int> GuardAsync(CommandContext context, Func<Task<ExitCode>> work)
    {
        try
        {
            return (int)await work();
        }
        catch (StartupException e)
        {
            return Fail(context, e.ExitCode, e.Message);
        }
        catch (ClusterFileException e)
        {
            return Fail(context, ExitCode.ClusterFile, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or MasterKeyException)
        {
            return Fail(context, ExitCode.Startup, e.Message);
        }
        catch (Exception e)
        {
            // This is a bug. Print only its type and message, so that the error stays one line. With the variable, print the stack trace as well.
            string detail = context.Environment("S3D_STACK") is null ? $"{e.GetType().Name}: {e.Message}" : e.ToString();
            context.Error.WriteLine($"s3d: internal error: {(context.Environment("S3D_STACK") is null ? OneLine(detail) : detail)}");
            return (int)ExitCode.Failed;
        }
    }

    // The parser ends a list of values at the name of a subcommand. If that word is a directory, parse without the subcommand.
    public static ParseResult Parse(RootCommand root, string[] args)
    {
        args = MinioServerOptions.WithServerFirst(root, args);
        ParseResult result = root.Parse(args);
        while (RestoreCommand.RemoveMistakenSubcommand(result.CommandResult))
            result = root.Parse(args);
        return PositionalName.Apply(root, args, result);
    }

    private static int Fail(CommandContext context, ExitCode code, string message)
    {
        context.Error.WriteLine("s3d: " + OneLine(message));
        return (int)code;
    }

    private static string OneLine(string text) => text.ReplaceLineEndings(" ");
}
