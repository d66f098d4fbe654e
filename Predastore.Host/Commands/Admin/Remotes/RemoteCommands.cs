using System.CommandLine;
using Predastore.Host.Commands.Admin.Migration;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Remotes;

/// <summary>
/// <c>s3d admin remote</c>. The secret comes from a file, because every user of a machine can read its command lines.
/// </summary>
internal static class RemoteCommands
{
    public static Command Create(CommandContext context)
    {
        Option<string> name = Name();
        return new Command("remote", "Register S3 stores for migration and replication, and issue replication keys.")
        {
            Set(context),
            new AdminVerb<NoArguments, RemoteList>(RemoteActions.List) { Read = _ => new(), Show = RemoteLines.Show }
                .Create(context),
            new AdminVerb<RemoteName, RemoteList>(RemoteActions.Remove)
            {
                Options = [name],
                Read = flags => new RemoteName(flags.GetValue(name)),
                Show = RemoteLines.Show,
            }.Create(context),
            AcceptCommands.Accept(context),
            AcceptCommands.Revoke(context),
        };
    }

    private static Option<string> Name() => Flag("--name", "NAME", "The name of the remote, such as old.", required: true);

    private static Command Set(CommandContext context)
    {
        Option<string> name = Name();
        Option<string> address = Flag("--address", "URL", "The S3 endpoint, like https://minio.example.com:9000.");
        Option<string> key = Flag("--key-id", "ID", "An access key ID of the remote, or a key from its 'remote accept'.");
        Option<string> secret = Flag("--secret-file", "FILE", "A file with the secret key.");
        Option<string> token = Flag("--session-token-file", "FILE", "A file with the session token of a temporary key.");
        Option<bool?> virtualHost = new("--virtual-host")
        {
            Description = "Use virtual-hosted-style instead of path-style requests. '--virtual-host false' turns it off.",
        };
        Option<bool?> pays = new("--requester-pays")
        {
            Description = "Accept the charges of Requester Pays buckets. '--requester-pays false' turns it off.",
        };
        var proxy = new ProxyFlags("An HTTP proxy for the remote, like http://proxy.example.com:3128, or none to remove it.");
        Option<string> ca = Flag(
            "--remote-ca", "FILE", "The CA of the remote's certificate (PEM). Default: the system trust store.");
        ca.Aliases.Add("--ca");
        Option<string> region = Flag("--region", "NAME", "The region of the remote. Default: us-east-1.");
        Option<bool> plain = new("--plain-http") { Description = "Allow an address with http://." };
        Option<string> bucket = Flag("--bucket", "BUCKET", "Test the key on this bucket, if it may not list all buckets.");
        Option<bool> skipTest = new("--skip-test") { Description = "Save the remote without testing the connection." };
        Option<string[]> allow = new("--allow")
        {
            Description = "Allow this account's buckets to replicate to the matching buckets of the remote; * is a wildcard. "
                + "Can be repeated. Replaces the previous list, and none clears it.",
            HelpName = "ACCOUNT:PATTERN",
        };
        Option<bool?> deletes = new("--deletes")
        {
            Description = "Allow rules to replicate permanent deletions to the remote. '--deletes false' turns it off.",
        };
        Option<long?> limit = MigrationFlags.Limit(required: false, "replication");
        return new AdminVerb<RemoteChange, RemoteList>(RemoteActions.Set)
        {
            Options =
            [
                name, address, key, secret, token, ca, region, plain, virtualHost, pays, .. proxy.Options,
                bucket, skipTest, allow, deletes, limit,
            ],
            Read = flags => new RemoteChange(
                flags.GetValue(name), flags.GetValue(address), flags.GetValue(key), Content(flags, secret))
            {
                SessionToken = Content(flags, token),
                VirtualHost = flags.GetValue(virtualHost),
                RequesterPays = flags.GetValue(pays),
                Proxy = proxy.Read(flags),
                Ca = Content(flags, ca),
                Region = flags.GetValue(region),
                PlainHttp = flags.GetValue(plain),
                Bucket = flags.GetValue(bucket),
                SkipTest = flags.GetValue(skipTest),
                Allow = flags.GetValue(allow) is [_, ..] given ? Allowances(given) : null,
                Deletes = flags.GetValue(deletes),
                BytesPerSecond = flags.GetValue(limit),
            },
            Timeout = TimeSpan.FromMinutes(2),
            Show = RemoteLines.Show,
        }.Create(context);
    }

    private static Allowance[] Allowances(string[] given) => given is ["none"] ? [] :
    [
        .. given.Select(text => text.Split(':') is [var account, var pattern]
            ? new Allowance(account, pattern)
            : throw new StartupException(
                $"--allow must be ACCOUNT:PATTERN, like 123456789012:photos-*, or only none, not '{text}'", ExitCode.Usage)),
    ];
}
