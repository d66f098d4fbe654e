using System.CommandLine;
using Predastore.Actors.Sites;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Sites;

namespace Predastore.Host.Commands.Admin.Sites;

/// <summary><c>s3d admin site</c>.</summary>
internal static class SiteCommands
{
    public static Command Create(CommandContext context)
        => new("site", "Manage a standby site: switchover, failover and failback.")
    {
        context.Verb(SiteActions.Status, (_, status) => SiteLines.Status(context.Out, status)),
        SiteCommandRun.Command(context, "join", SiteActions.Join, [], async (run, join, _)
            => run.Print(await run.AskAsync(SiteActions.Join, join))),
        Switchover(context).WithAlias("switch"),
        WithConfirmation(context, "failover", SiteActions.Promote, SiteLines.FailoverRisk).WithAlias("promote"),
        Rejoin(context),
        SiteCommandRun.Command(context, "report", SiteActions.Report, [], (run, _, _) => run.ReportAsync()),
        WithConfirmation(context, "leave", SiteActions.Leave, SiteLines.LeaveRisk),
    };

    private static Command Switchover(CommandContext context)
        => SiteCommandRun.Command(context, "switchover", SiteActions.Switch, [], async (run, asked, _) =>
        {
            SiteStatus status = await run.WaitAsync(
                await run.AskAsync(SiteActions.Switch, asked),
                now => now.Role is SiteRoles.Draining or SiteRoles.HandingOver,
                asked.DrainSeconds + 30);
            run.Print(status);
            if (!asked.Cancel && status.Role != SiteRoles.Standby)
                throw new StartupException(SiteLines.WhyNotSwitched(status), ExitCode.Refused);
        });

    private static Command Rejoin(CommandContext context)
    {
        Option<uint> timeout = new("--timeout")
        {
            Description = "How long to wait. The rejoin continues in the background afterwards.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 600,
            CustomParser = DurationOption.Seconds<uint>,
        };
        return SiteCommandRun.Command(context, "rejoin", SiteActions.Rejoin, [timeout], async (run, rejoin, flags) =>
        {
            SiteStatus status = await run.AskAsync(SiteActions.Rejoin, rejoin);
            status = await run.WaitAsync(status, now => now.Rejoin == RejoinStates.Running, flags.GetValue(timeout));
            await run.ReportAsync();
            if (status.Rejoin is not null)
                throw new StartupException(
                    $"the rejoin has not finished, and continues. {status.Problem}".TrimEnd(), ExitCode.Refused);
        });
    }

    // A command that can lose data states the risk, and asks for confirmation.
    private static Command WithConfirmation(
        CommandContext context, string name, AdminContract<NoArguments, SiteStatus> action, Func<SiteStatus, string?> risk)
    {
        Option<bool> yes = CommonOptions.Yes();
        return SiteCommandRun.Command(context, name, action, [yes], async (run, nothing, flags) =>
        {
            if (risk(await run.StatusAsync()) is { } text)
                await run.ConfirmAsync(text, flags.GetValue(yes));

            run.Print(await run.AskAsync(action, nothing));
        });
    }
}
