using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Remotes;
using Predastore.Shards;
using Spectre.Console;
using static Predastore.Host.Commands.Admin.EventTargetCommand;

namespace Predastore.Host.Commands.Admin.Remotes;

/// <summary><c>s3d admin remote accept</c> and <c>revoke</c>, which run at the target of a replication.</summary>
internal static class AcceptCommands
{
    public static Command Accept(CommandContext context)
    {
        Option<string> name = Name();
        Option<string[]> buckets = new("--bucket")
        {
            Description = "The local buckets that the source cluster may write to; * is a wildcard. Replaces the previous list.",
            HelpName = "PATTERN",
            AllowMultipleArgumentsPerToken = true,
            Arity = ArgumentArity.OneOrMore,
        };
        Option<bool> deletes = CommonOptions.Switch(
            "--deletes", "Also accept permanent deletions. An unversioned bucket requires this.");
        Option<bool> site = CommonOptions.Switch(
            "--site", "The source is the other site of a standby pair, and replicates all buckets, deletions and settings.");
        Option<string> ahead = Flag(
            "--ahead-until", "TIME",
            "Accept versions with future timestamps (from a wrong clock) up to this time, like 2030-01-31T12:00Z.");
        return new AdminVerb<Acceptance, Accepted>(RemoteActions.Accept)
        {
            Options = [name, buckets, deletes, site, ahead],
            Read = flags => new Acceptance(flags.GetValue(name))
            {
                Buckets = flags.GetValue(buckets),
                Deletes = flags.GetValue(deletes),
                Site = flags.GetValue(site),
                AheadUntil = flags.GetValue(ahead) is { } text ? TimeOf(text) : null,
            },
            Show = Show,
        }.Create(context);
    }

    public static Command Revoke(CommandContext context)
    {
        Option<string> name = Name();
        return new AdminVerb<RemoteName, RemoteList>(RemoteActions.Revoke)
        {
            Options = [name],
            Read = flags => new RemoteName(flags.GetValue(name)),
            Show = RemoteLines.Show,
        }.Create(context);
    }

    private static Option<string> Name() => Flag("--name", "NAME", "A name for the source cluster.", required: true);

    private static DateTimeOffset TimeOf(string text)
        => TimeText.TryParse(text, out DateTimeOffset time)
            ? time
            : throw new StartupException(
                $"--ahead-until must be {TimeText.Syntax}, and not '{text}'", ExitCode.Usage);

    private static void Show(IAnsiConsole console, Accepted answer)
    {
        AcceptedKey key = answer.Key;
        RemoteLines.ShowKeys(console, [key]);
        if (answer.Secret is null)
        {
            console.WriteLine("The key and its secret are unchanged.");
            return;
        }

        // Bypass the console's word wrap, which would break a long line that is meant to be copied.
        TextWriter lines = console.Profile.Out.Writer;
        lines.WriteLine($"Secret: {answer.Secret}");
        lines.WriteLine("The secret is shown only once. Save it in a file, and run this command on the source cluster:");
        lines.WriteLine(
            $"  s3d admin remote set --name NAME --address https://HOST:PORT --key-id {key.KeyId} --secret-file FILE"
            + string.Concat(key.Buckets.Select(pattern => $" --allow 'ACCOUNT:{pattern}'"))
            + (key is { Deletes: true, Site: false } ? " --deletes" : ""));
        lines.WriteLine("--address is the S3 endpoint of this cluster. Add --ca FILE if its certificate is from a private CA.");
    }
}
