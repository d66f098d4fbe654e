using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Remotes;

namespace Predastore.Host.Commands.Admin.Remotes;

/// <summary>
/// <c>s3d admin remote</c>. The secret comes from a file, because every user of a machine can read its command lines.
/// </summary>
internal static class RemoteCommands
{
    public static Command Create(CommandContext context)
    {
        Option<string[]> allow = new("--allow")
        {
            Description = "Allow this account's buckets to replicate to the matching buckets of the remote; * is a wildcard. "
                + "Can be repeated. Replaces the previous list, and none clears it.",
            HelpName = "ACCOUNT:PATTERN",
        };
        return new Command("remote", "Register S3 stores for migration and replication, and issue replication keys.")
        {
            context.Verb(RemoteActions.Set, RemoteLines.Show, verb => verb with
            {
                Options = [allow],
                Adjust = (flags, set) => set with { Allow = flags.GetValue(allow) is [_, ..] given ? Allowances(given) : null },
                Timeout = TimeSpan.FromMinutes(2),
            }),
            context.Verb(RemoteActions.List, RemoteLines.Show),
            context.Verb(RemoteActions.Remove, RemoteLines.Show),
            context.Verb(RemoteActions.Accept, RemoteLines.ShowAccepted),
            context.Verb(RemoteActions.Revoke, RemoteLines.Show),
        };
    }

    private static Allowance[] Allowances(string[] given) => given is ["none"] ? [] :
    [
        .. given.Select(text => text.Split(':') is [var account, var pattern]
            ? new Allowance(account, pattern)
            : throw new StartupException(
                $"--allow must be ACCOUNT:PATTERN, like 123456789012:photos-*, or only none, not '{text}'", ExitCode.Usage)),
    ];
}
