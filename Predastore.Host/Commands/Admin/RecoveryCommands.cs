using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Recovery;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin recovery</c>: work that is paused after a restore, a rollback or a jump of the clock.</summary>
internal static class RecoveryCommands
{
    public static Command Create(CommandContext context)
    {
        Option<bool> yes = CommonOptions.Yes();
        return new("recovery", "Review and resume the jobs that are paused after a restore, a rollback or a clock jump.")
        {
            context.Verb(RecoveryActions.Status, Show),
            context.Verb(RecoveryActions.Resume, Show),
            context.Verb(RecoveryActions.ReleaseShards, Show, verb => verb with
            {
                Options = [yes],
                Confirm = (result, cancel) => new Questions(context.In, context.Error).ConfirmAsync(
                    "Objects that only newer metadata references will be permanently lost. The restore can no longer be undone.",
                    result.GetValue(yes), cancel),
            }),
            context.Verb(RecoveryActions.AcceptClock, Show, verb => verb with
            {
                InSteps = async (ask, request, _) => RequireReset(request, await ask(request)),
            }),
        };
    }

    // Older nodes ignore the field that asks for it.
    private static RecoveryStatus RequireReset(ClockAcceptance request, RecoveryStatus status)
        => status.TimestampsReset || !request.ResetTimestamps ? status : throw new StartupException(
            "The clock was accepted, but the timestamps were not reset, because the node is older than 0.6.0. "
            + "Upgrade the cluster, run 's3d admin upgrade finish', and repeat this command.", ExitCode.Refused);

    private static void Show(IAnsiConsole console, RecoveryStatus status)
    {
        foreach (string warning in status.Warnings.DefaultIfEmpty("Nothing is paused for recovery."))
            console.WriteLine(warning);
        List("Lifecycle rules will expire objects again in these buckets", status.PausedLifecycle);
        List("These buckets have an unfinished migration", status.PausedMigrations);

        void List(string title, IReadOnlyList<string> buckets)
        {
            if (buckets.Count > 0)
                console.WriteLine($"{title}: {string.Join(", ", buckets)}");
        }
    }
}
