using System.CommandLine;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Recovery;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin recovery</c>: work that is paused after a restore, a rollback or a jump of the clock.</summary>
internal static class RecoveryCommands
{
    public static Command Create(CommandContext context)
        => new("recovery", "Review and resume the jobs that are paused after a restore, a rollback or a clock jump.")
        {
            Verb(RecoveryActions.Status).Create(context),
            Resume().Create(context),
            ReleaseShards(context).Create(context),
            AcceptClock().Create(context),
        };

    private static AdminVerb<NoArguments, RecoveryStatus> Verb(AdminContract<NoArguments, RecoveryStatus> action)
        => new(action) { Read = _ => new NoArguments(), Show = Show };

    private static AdminVerb<RecoveryResume, RecoveryStatus> Resume()
    {
        Option<bool> migrations = new("--migrations")
        {
            Description = "Also resume unfinished migrations. They delete objects that no longer exist at the source.",
        };
        return new(RecoveryActions.Resume)
        {
            Options = [migrations],
            Read = result => new RecoveryResume(result.GetValue(migrations)),
            Show = Show,
        };
    }

    private static AdminVerb<ClockAcceptance, RecoveryStatus> AcceptClock()
    {
        Option<bool> reset = new("--reset-timestamps")
        {
            Description = "Also reset version timestamps that are far ahead. This works once. Run it at both ends of every "
                + "replication.",
        };
        return new(RecoveryActions.AcceptClock)
        {
            Options = [reset],
            Read = result => new ClockAcceptance(result.GetValue(reset)),
            Show = Show,
        };
    }

    private static AdminVerb<NoArguments, RecoveryStatus> ReleaseShards(CommandContext context)
    {
        Option<bool> yes = CommonOptions.Yes();
        return Verb(RecoveryActions.ReleaseShards) with
        {
            Options = [yes],
            Confirm = (result, cancel) => new Questions(context.In, context.Error).ConfirmAsync(
                "Objects that only newer metadata references will be permanently lost. The restore can no longer be undone.",
                result.GetValue(yes), cancel),
        };
    }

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
