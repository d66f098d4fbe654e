using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Ldap;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin ldap</c>: sign-in with LDAP or Active Directory.</summary>
internal static class LdapCommands
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(2), SyncTimeout = TimeSpan.FromMinutes(30);

    public static Command Create(CommandContext context)
        => new("ldap", "Set up sign-in with LDAP or Active Directory. Other commands take its users and groups as ldap:DN.")
        {
            context.Verb(LdapActions.Set, Show, verb => verb with { Timeout = TestTimeout }),
            context.Verb(LdapActions.Show, Show),
            context.Verb(LdapActions.Test, Show, verb => verb with
            {
                Timeout = TestTimeout,
                Exit = result => result.FailedStep is null ? ExitCode.Ok : ExitCode.Refused,
            }),
            context.Verb(LdapActions.Sync, ShowSync, verb => verb with
            {
                Timeout = SyncTimeout,
                Exit = result => result.Error is null ? ExitCode.Ok : ExitCode.Refused,
            }),
            context.Verb(LdapActions.Remove, ShowRemoval, verb => verb with { Timeout = SyncTimeout }),
        };

    private static void ShowSync(IAnsiConsole console, LdapSyncResult result)
        => console.WriteLine($"Users compared: {result.Checked}. Changed: {result.Changed}. {result.Error}".TrimEnd());

    private static void ShowRemoval(IAnsiConsole console, LdapSyncResult result)
        => console.WriteLine($"The LDAP configuration is removed. Users suspended: {result.Checked}. {result.Error}".TrimEnd());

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
