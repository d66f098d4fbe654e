using System.CommandLine;
using Predastore.Host.Commands.Admin.Migration;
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
    public static Command Create(CommandContext context) => new("site", "Keep a standby site, and change over to it.")
    {
        SiteCommandRun.Command(context, SiteActions.Status, [], async (talk, _) => talk.Print(await talk.StatusAsync())),
        Join(context),
        Switch(context),
        Asking(context, SiteActions.Promote, SiteLines.BeforePromotion),
        Rejoin(context),
        SiteCommandRun.Command(context, SiteActions.Report, [], (talk, _) => talk.ReportAsync()),
        Asking(context, SiteActions.Leave, SiteLines.BeforeLeaving),
    };

    private static Command Join(CommandContext context)
    {
        Option<string> remote = Flag(
            "--remote", "NAME", "The standby, as 's3d admin remote set' has entered it.", required: true);
        Option<string> address = Flag(
            "--address", "URL",
            "Where the standby reaches this cluster. The default is [s3] public_url, or the node that answers.");
        Option<string> ca = Flag("--ca", "FILE", "The CA of the certificate there, in PEM. The default is that of this cluster.");
        Option<bool> plain = MigrationFlags.Switch("--plain-http", "Allow an address with http://.");
        Option<bool> differences = MigrationFlags.Switch(
            "--allow-differences",
            "Join although region, domains, root keys or Vault differ between the cluster files. "
            + "If the sites are joined already, accept their present differences.");
        var proxy = new ProxyFlags("The proxy through which the standby reaches this cluster.");
        Option[] options = [remote, address, ca, plain, .. proxy.Options, differences];
        return SiteCommandRun.Command(context, SiteActions.Join, options, async (talk, flags) =>
        {
            var join = new SiteJoin(
                flags.GetValue(remote), flags.GetValue(address), Content(flags, ca), flags.GetValue(plain),
                flags.GetValue(differences));
            talk.Print(await talk.AskAsync(SiteActions.Join, join with { Proxy = proxy.Read(flags) }));
        });
    }

    private static Command Switch(CommandContext context)
    {
        Option<bool> force = MigrationFlags.Switch(
            "--force",
            "Switch although multipart uploads are open, the standby lacks targets of events or remotes, "
            + "it was restored and may hold deleted objects, or the sites differ in root keys or settings.");
        Option<uint> seconds = new("--drain-seconds")
        {
            Description = "Take writes again if the standby does not have everything after this time.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => new SiteSwitchRequest().DrainSeconds,
        };
        Option<bool> cancel = MigrationFlags.Switch("--cancel", "Give up the switch that is under way.");
        return SiteCommandRun.Command(context, SiteActions.Switch, [force, seconds, cancel], async (talk, flags) =>
        {
            var asked = new SiteSwitchRequest(flags.GetValue(force), flags.GetValue(seconds), flags.GetValue(cancel));
            SiteStatus status = await talk.WaitAsync(
                await talk.AskAsync(SiteActions.Switch, asked),
                now => now.Role is "draining" or "handing-over",
                asked.DrainSeconds + 30);
            talk.Print(status);
            if (!asked.Cancel && status.Role != "standby")
                throw new StartupException(SiteLines.WhyNotSwitched(status), ExitCode.Refused);
        });
    }

    private static Command Rejoin(CommandContext context)
    {
        Option<bool> giveUp = MigrationFlags.Switch("--give-up", "Lose the versions that cannot be brought. The report names them.");
        Option<uint> timeout = new("--timeout")
        {
            Description = "How long to wait. The rejoin goes on after that.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => 600,
        };
        return SiteCommandRun.Command(context, SiteActions.Rejoin, [giveUp, timeout], async (talk, flags) =>
        {
            SiteStatus status = await talk.AskAsync(SiteActions.Rejoin, new SiteRejoin(flags.GetValue(giveUp)));
            status = await talk.WaitAsync(status, now => now.Rejoin == "running", flags.GetValue(timeout));
            await talk.ReportAsync();
            if (status.Rejoin is not null)
                throw new StartupException(
                    $"the rejoin has not ended, and goes on. {status.Problem}".TrimEnd(), ExitCode.Refused);
        });
    }

    // A step that can lose data says so first, and asks.
    private static Command Asking(
        CommandContext context, AdminContract<NoArguments, SiteStatus> action, Func<SiteStatus, string?> risk)
    {
        Option<bool> yes = MigrationFlags.Switch("--yes", "Do not ask.");
        return SiteCommandRun.Command(context, action, [yes], async (talk, flags) =>
        {
            if (risk(await talk.StatusAsync()) is { } text)
                await talk.ConfirmAsync(text, flags.GetValue(yes));

            talk.Print(await talk.AskAsync(action, new NoArguments()));
        });
    }
}
