using System.CommandLine;
using Predastore.Actors.Sites;
using Predastore.Host.Commands.Admin.Remotes;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Sites;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Sites;

/// <summary><c>s3d admin site</c>.</summary>
internal static class SiteCommands
{
    public static Command Create(CommandContext context)
        => new("site", "Manage a standby site: switchover, failover and failback.")
    {
        SiteCommandRun.Command(context, "status", SiteActions.Status, [], async (run, _) => run.Print(await run.StatusAsync())),
        Join(context),
        Switchover(context).WithAlias("switch"),
        WithConfirmation(context, "failover", SiteActions.Promote, SiteLines.FailoverRisk).WithAlias("promote"),
        Rejoin(context),
        SiteCommandRun.Command(context, "report", SiteActions.Report, [], (run, _) => run.ReportAsync()),
        WithConfirmation(context, "leave", SiteActions.Leave, SiteLines.LeaveRisk),
    };

    private static Command Join(CommandContext context)
    {
        Option<string> remote = Flag(
            "--remote", "NAME", "The standby, as registered with 's3d admin remote set'.", required: true);
        Option<string> address = Flag(
            "--address", "URL",
            "The URL at which the standby reaches this cluster. Default: [s3] public_url, or the node that handles the request.");
        Option<string> ca = Flag("--ca", "FILE", "The CA of the certificate at --address (PEM). Default: this cluster's CA.");
        Option<bool> plain = CommonOptions.Switch("--plain-http", "Allow an address with http://.");
        Option<bool> differences = CommonOptions.Switch(
            "--allow-differences",
            "Join even if region, domains, root keys or Vault settings differ between the cluster files. "
            + "If the sites are already joined, accept their current differences.");
        var proxy = new ProxyFlags("The proxy through which the standby reaches this cluster.");
        Option[] options = [remote, address, ca, plain, .. proxy.Options, differences];
        return SiteCommandRun.Command(context, "join", SiteActions.Join, options, async (run, flags) =>
        {
            var join = new SiteJoin(
                flags.GetValue(remote), flags.GetValue(address), Content(flags, ca), flags.GetValue(plain),
                flags.GetValue(differences));
            run.Print(await run.AskAsync(SiteActions.Join, join with { Proxy = proxy.Read(flags) }));
        });
    }

    private static Command Switchover(CommandContext context)
    {
        Option<bool> force = CommonOptions.Switch(
            "--force",
            "Switch over even if multipart uploads are open, the standby is missing event targets or remotes, "
            + "the standby was restored and may hold deleted objects, or the sites differ in root keys or settings.");
        Option<uint> seconds = new("--drain-seconds")
        {
            Description = "Abort and accept writes again if the standby has not caught up after this time.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => new SiteSwitchRequest().DrainSeconds,
            CustomParser = DurationOption.Seconds<uint>,
        };
        Option<bool> cancel = CommonOptions.Switch("--cancel", "Cancel the switchover that is in progress.");
        return SiteCommandRun.Command(context, "switchover", SiteActions.Switch, [force, seconds, cancel], async (run, flags) =>
        {
            var asked = new SiteSwitchRequest(flags.GetValue(force), flags.GetValue(seconds), flags.GetValue(cancel));
            SiteStatus status = await run.WaitAsync(
                await run.AskAsync(SiteActions.Switch, asked),
                now => now.Role is SiteRoles.Draining or SiteRoles.HandingOver,
                asked.DrainSeconds + 30);
            run.Print(status);
            if (!asked.Cancel && status.Role != SiteRoles.Standby)
                throw new StartupException(SiteLines.WhyNotSwitched(status), ExitCode.Refused);
        });
    }

    private static Command Rejoin(CommandContext context)
    {
        Option<bool> giveUp = CommonOptions.Switch(
            "--give-up", "Discard the versions that cannot be copied from the former primary. The report lists them.");
        Option<uint> timeout = new("--timeout")
        {
            Description = "How long to wait. The rejoin continues in the background afterwards.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 600,
            CustomParser = DurationOption.Seconds<uint>,
        };
        return SiteCommandRun.Command(context, "rejoin", SiteActions.Rejoin, [giveUp, timeout], async (run, flags) =>
        {
            SiteStatus status = await run.AskAsync(SiteActions.Rejoin, new SiteRejoin(flags.GetValue(giveUp)));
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
        return SiteCommandRun.Command(context, name, action, [yes], async (run, flags) =>
        {
            if (risk(await run.StatusAsync()) is { } text)
                await run.ConfirmAsync(text, flags.GetValue(yes));

            run.Print(await run.AskAsync(action, new NoArguments()));
        });
    }
}
