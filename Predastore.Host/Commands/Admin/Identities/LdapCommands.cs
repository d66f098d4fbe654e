using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Ldap;
using Predastore.Shards;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin ldap</c>: sign-in with LDAP or Active Directory.</summary>
internal static class LdapCommands
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(2), SyncTimeout = TimeSpan.FromMinutes(30);

    public static Command Create(CommandContext context)
    {
        Option<string?> user = Optional("--user", "Also look up this login name, and show its groups.");
        Option<bool> newIds = CommonOptions.Switch(
            "--accept-new-ids", "After the directory was rebuilt: take an entry with a new UUID for the same person.");
        return new("ldap", "Set up sign-in with LDAP or Active Directory. Other commands take its users and groups as ldap:DN.")
        {
            Set().Create(context),
            new AdminVerb<NoArguments, LdapState>(LdapActions.Show) { Read = _ => new(), Show = Show }.Create(context),
            new AdminVerb<LdapTest, LdapTestResult>(LdapActions.Test)
            {
                Options = [user], Read = flags => new(flags.GetValue(user)), Show = Show, Timeout = TestTimeout,
                Exit = result => result.FailedStep is null ? ExitCode.Ok : ExitCode.Refused,
            }.Create(context),
            new AdminVerb<LdapSyncRequest, LdapSyncResult>(LdapActions.Sync)
            {
                Options = [newIds], Read = flags => new(flags.GetValue(newIds)), Timeout = SyncTimeout,
                Show = (console, result) => console.WriteLine(
                    $"Users compared: {result.Checked}. Changed: {result.Changed}. {result.Error}".TrimEnd()),
                Exit = result => result.Error is null ? ExitCode.Ok : ExitCode.Refused,
            }.Create(context),
            new AdminVerb<NoArguments, LdapSyncResult>(LdapActions.Remove)
            {
                Read = _ => new(), Timeout = SyncTimeout,
                Show = (console, result) => console.WriteLine(
                    $"The LDAP configuration is removed. Users suspended: {result.Checked}. {result.Error}".TrimEnd()),
            }.Create(context),
        };
    }

    private static AdminVerb<LdapChange, LdapState> Set()
    {
        Option<string> url = Needed("--url", "The server: ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS.", "URL");
        Option<string?> tls = Optional(
            "--tls", "Default: verify. With the others, passwords can be intercepted.", "verify|unverified|off");
        Option<FileInfo> ca = new("--ca-file") { Description = "The CA of the server's certificate, as PEM.", HelpName = "FILE" };
        Option<string?> bindDn = Optional("--bind-dn", "The read-only lookup account. Default: search anonymously.", "DN");
        Option<FileInfo> password = new("--bind-password-file") { Description = "A file with its password.", HelpName = "FILE" };
        Option<string[]> userBases = Several("--user-base", "Search for users below this DN.", "DN");
        Option<string> userFilter = Needed("--user-filter", "Finds a user; %s is the login name.", "FILTER");
        Option<string[]> groupBases = Several("--group-base", "Search for groups below this DN.", "DN");
        Option<string?> groupFilter = Optional(
            "--group-filter", "Finds a user's groups; %d is the user's DN, and %s the login name.", "FILTER");
        Option<TimeSpan?> interval = DurationOption.Create(
            "--sync-interval", "How often users are compared with the directory. Default: 5m.");
        Option<bool> skipTest = CommonOptions.Switch("--skip-test", "Store the configuration without contacting the directory.");
        userBases.Required = true;
        return new(LdapActions.Set)
        {
            Options = [url, tls, ca, bindDn, password, userBases, userFilter, groupBases, groupFilter, interval, skipTest],
            Timeout = TestTimeout,
            Read = flags => new LdapChange
            {
                Configuration = new LdapConfiguration
                {
                    Url = flags.GetRequiredValue(url),
                    Tls = flags.GetValue(tls) ?? "verify",
                    Ca = flags.GetValue(ca) is { } pem ? ReadFile(pem) : null,
                    BindDn = flags.GetValue(bindDn) ?? "",
                    UserBases = flags.GetRequiredValue(userBases),
                    UserFilter = flags.GetRequiredValue(userFilter),
                    GroupBases = flags.GetValue(groupBases) ?? [],
                    GroupFilter = flags.GetValue(groupFilter) ?? "",
                    SyncSeconds = (long?)flags.GetValue(interval)?.TotalSeconds ?? LdapConfiguration.SyncSecondsDefault,
                },
                BindPassword = flags.GetValue(password) is { } file ? ReadFile(file).TrimEnd('\r', '\n') : "",
                SkipTest = flags.GetValue(skipTest),
            },
            Show = Show,
        };
    }

    private static void Show(IAnsiConsole console, LdapState state)
    {
        string[] lines = state.Configuration is not { } ldap ? ["LDAP is not configured."] :
        [
            $"Server          {ldap.Url}",
            $"TLS             {ldap.Tls}{(ldap.Ca is null ? "" : ", with its own CA")}",
            $"Lookup account  {(ldap.BindDn.Length > 0 ? ldap.BindDn : "anonymous")}",
            .. ldap.UserBases.Select(dn => $"User search     {ldap.UserFilter} below {dn}"),
            .. ldap.GroupBases.Select(dn => $"Group search    {ldap.GroupFilter} below {dn}"),
            $"Sync interval   {DurationText.Format(ldap.SyncSeconds)}",
            $"Known users     {state.Users}",
        ];
        foreach (string line in lines.Concat(state.Revoked.Select(user => $"No access       {user}")))
            console.WriteLine(line);
    }

    private static void Show(IAnsiConsole console, LdapTestResult result)
    {
        foreach (string step in result.Passed)
            console.WriteLine($"ok      {step}");
        if (result.FailedStep is not null)
            console.WriteLine($"FAILED  {result.FailedStep}: {result.Error}");
        if (result.Dn is not null)
            console.WriteLine($"user    {result.Dn}");
        foreach (string group in result.Groups)
            console.WriteLine($"group   {group}");
    }
}
