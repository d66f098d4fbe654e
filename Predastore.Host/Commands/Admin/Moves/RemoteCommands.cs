using System.CommandLine;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Moves;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Moves;

/// <summary>
/// <c>s3d admin remote</c>. The secret comes from a file, because every user of a machine can read its command lines.
/// </summary>
internal static class RemoteCommands
{
    public static Command Create(CommandContext context)
    {
        Option<string> name = Name();
        return new Command("remote", "Enter the other S3 stores that buckets can move in from.")
        {
            Set(context),
            new AdminVerb<NoArguments, RemoteList>(RemoteActions.List) { Read = _ => new(), Show = Show }.Create(context),
            new AdminVerb<RemoteName, RemoteList>(RemoteActions.Remove)
            {
                Options = [name],
                Read = flags => new RemoteName(flags.GetValue(name)),
                Show = Show,
            }.Create(context),
        };
    }

    private static Option<string> Name() => Flag("--name", "NAME", "What you call the store, such as old.", required: true);

    private static Command Set(CommandContext context)
    {
        Option<string> name = Name();
        Option<string> address = Flag("--address", "URL", "Its S3 API, like https://minio.example.com:9000.", required: true);
        Option<string> key = Flag("--key-id", "ID", "An access key of that store. It is only used to read.", required: true);
        Option<string> secret = Flag("--secret-file", "FILE", "Holds the secret of that key.", required: true);
        Option<string> ca = Flag(
            "--ca", "FILE", "The CA of its certificate, in PEM. The default is the authorities of the system.");
        Option<string> region = Flag("--region", "NAME", "Its region. The default is us-east-1.");
        Option<bool> plain = new("--plain-http") { Description = "Allow an address with http://." };
        Option<string> bucket = Flag("--bucket", "BUCKET", "Test with this bucket, for a key that may not list the buckets.");
        Option<bool> skipTest = new("--skip-test") { Description = "Store the remote without asking it." };
        return new AdminVerb<RemoteChange, RemoteList>(RemoteActions.Set)
        {
            Options = [name, address, key, secret, ca, region, plain, bucket, skipTest],
            Read = flags => new RemoteChange(
                flags.GetValue(name), flags.GetValue(address), flags.GetValue(key), Content(flags, secret))
            {
                Ca = Content(flags, ca),
                Region = flags.GetValue(region),
                PlainHttp = flags.GetValue(plain),
                Bucket = flags.GetValue(bucket),
                SkipTest = flags.GetValue(skipTest),
            },
            Timeout = TimeSpan.FromMinutes(2),
            Show = Show,
        }.Create(context);
    }

    private static void Show(IAnsiConsole console, RemoteList list)
    {
        Table table = Tables.New("Remote", "Address", "Region", "Key", "CA");
        foreach (KnownRemote remote in list.Remotes)
        {
            string ca = remote.OwnCa
                ? "its own"
                : remote.Address.StartsWith("https", StringComparison.Ordinal) ? "of the system" : "";
            Tables.Row(table, remote.Name, remote.Address, remote.Region, remote.KeyId, ca);
        }

        if (list.Remotes.Count > 0)
            console.Write(table);
        else
            console.WriteLine("The cluster has no remotes now.");
    }
}
