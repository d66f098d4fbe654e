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
        return new Command("remote", "Enter other stores for moves and replication, and accept replication from other clusters.")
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

    private static Option<string> Name() => Flag("--name", "NAME", "What you call the store, such as old.", required: true);

    private static Command Set(CommandContext context)
    {
        Option<string> name = Name();
        Option<string> address = Flag("--address", "URL", "Its S3 API, like https://minio.example.com:9000.");
        Option<string> key = Flag("--key-id", "ID", "An access key of that store, or one from its 's3d admin remote accept'.");
        Option<string> secret = Flag("--secret-file", "FILE", "Holds the secret of that key.");
        Option<string> token = Flag("--session-token-file", "FILE", "Holds the session token, if the key is temporary.");
        Option<bool?> virtualHost = new("--virtual-host")
        {
            Description = "Put the bucket into the host name, and not into the path. '--virtual-host false' takes that back.",
        };
        Option<bool?> pays = new("--requester-pays")
        {
            Description = "Accept the charges of Requester Pays buckets. '--requester-pays false' takes that back.",
        };
        var proxy = new ProxyFlags("Reach the store through this proxy, like http://proxy.example.com:3128. none removes it.");
        Option<string> ca = Flag(
            "--ca", "FILE", "The CA of its certificate, in PEM. The default is the authorities of the system.");
        Option<string> region = Flag("--region", "NAME", "Its region. The default is us-east-1.");
        Option<bool> plain = new("--plain-http") { Description = "Allow an address with http://." };
        Option<string> bucket = Flag("--bucket", "BUCKET", "Test with this bucket, for a key that may not list the buckets.");
        Option<bool> skipTest = new("--skip-test") { Description = "Store the remote without asking it." };
        Option<string[]> allow = new("--allow")
        {
            Description = "Buckets of this account may replicate to these buckets there; * stands for any text. "
                + "Repeat it for more. It replaces the list before, and none empties it.",
            HelpName = "ACCOUNT:PATTERN",
        };
        Option<bool?> deletes = new("--deletes")
        {
            Description = "Rules may send deletions for ever there. '--deletes false' takes that back.",
        };
        Option<long?> limit = MigrationFlags.Limit(required: false, "replication sends");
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
                $"--allow must be ACCOUNT:PATTERN, like 123456789012:photos-*, or only none, and not '{text}'", ExitCode.Usage)),
    ];
}
