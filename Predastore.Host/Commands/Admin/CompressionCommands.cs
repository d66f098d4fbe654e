using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin compression</c>: the settings, and the conversion of existing objects.</summary>
internal static class CompressionCommands
{
    private const string BackupRisk = "Older metadata-only backups become useless, because a conversion replaces the shards that "
        + "they refer to. Take a new backup when it is done.";

    private static readonly TimeSpan ProgressPause = TimeSpan.FromSeconds(1);

    public static Command Create(CommandContext context)
        => new("compression", "Turn compression on or off, and compress existing objects.")
    {
        context.Verb(CompressionActions.Status, Show),
        context.Verb(CompressionActions.Set, (console, status) =>
        {
            Show(console, status);
            console.WriteLine("Existing objects stay as they are until you run 's3d admin compression convert'.");
            console.WriteLine("A standby site gets the settings of buckets, but has its own default.");
        }),
        context.Verb(CompressionActions.Estimate, (console, estimate) => console.WriteLine(CompressionLines.Of(estimate))),
        Convert().Create(context),
        context.Verb(CompressionActions.Cancel, Show),
    };

    private static AdminVerb<ConversionRequest, CompressionStatus> Convert()
    {
        Option<bool> yes = CommonOptions.Yes(), noWait = CommonOptions.Switch("--no-wait", "Return once it has started.");
        return new(CompressionActions.Convert)
        {
            Options = [noWait, yes],
            Run = async (calls, flags, request) =>
            {
                calls.Progress.WriteLine(CompressionLines.Of(await calls.RunAsync(CompressionActions.Estimate, request)));
                await new Questions(calls.Context.In, calls.Progress).ConfirmAsync(BackupRisk, flags.GetValue(yes), calls.Cancel);
                CompressionStatus started = await calls.RunAsync(CompressionActions.Convert, request);
                return flags.GetValue(noWait) ? started : await FollowAsync(calls, started);
            },
            Show = Show,
            Exit = status => status.Conversion?.State == ConversionStatus.Cancelled ? ExitCode.Refused : ExitCode.Ok,
        };
    }

    private static async Task<CompressionStatus> FollowAsync(AdminCalls calls, CompressionStatus status)
    {
        calls.Progress.WriteLine("The conversion continues if you end this command. 's3d admin compression cancel' stops it.");
        for (object? shown = null; status.Conversion is { State: ConversionStatus.Running } running;)
        {
            object news = (running.Percent, running.FailedObjects, running.PausedBecause);
            if (!news.Equals(shown))
                calls.Progress.WriteLine($"Conversion {CompressionLines.Of(running)}.");
            shown = news;
            await Task.Delay(ProgressPause, calls.Context.Time, calls.Cancel);
            status = await calls.RunAsync(CompressionActions.Status);
            if (status.Conversion?.Id != running.Id)
                throw new StartupException("another conversion has taken its place; run this command again", ExitCode.Refused);
        }

        return status;
    }

    private static void Show(IAnsiConsole console, CompressionStatus status)
    {
        foreach (string line in CompressionLines.Of(status))
            console.WriteLine(line);
    }
}
