using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Events;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin events set</c>. Secrets come from files, because every user of a machine can read its command lines.</summary>
internal static class EventTargetCommand
{
    public static Command Create(CommandContext context, Option<string> name)
    {
        Option<string> kind = Flag("--kind", "KIND", "webhook, nats, kafka or amqp.", required: true);
        Option<string> address = Flag("--address", "URL", "http://, nats://, kafka:// or amqp://. With TLS: https://, tls://, kafkas:// or amqps://.", required: true);
        Option<string> topic = Flag("--topic", "NAME", "The NATS subject, Kafka topic or AMQP routing key.");
        Option<string> exchange = Flag("--exchange", "NAME", "The AMQP exchange. Without it, --topic names a queue.");
        Option<string> user = Flag("--user", "NAME", "The user name for the target.");
        Option<string> secret = Flag("--secret-file", "FILE", "A file with the user's password or, without --user, a token for a webhook or NATS.");
        Option<string> signingKey = Flag("--signing-key-file", "FILE", "A file with the key that signs webhook requests.");
        Option<string> mechanism = Flag("--mechanism", "NAME", "The Kafka SASL mechanism: plain (the default), scram-sha-256 or scram-sha-512.");
        Option<string> ca = Flag("--target-ca", "FILE", "The CA of the target's certificate (PEM). Default: the system trust store.");
        Option<string[]> accounts = new("--account") { Description = "Only buckets of this account may use the target. Repeat it for several accounts. Default: all accounts.", HelpName = "ID" };
        Option<int> batch = new("--batch") { Description = "The maximum number of events per webhook request. Default: 1.", HelpName = "N" };
        Option<long> bytes = SizeOption.Create("--max-bytes", "The maximum size of the queue. Beyond it, the oldest events are dropped. Default: 4GiB.");
        Option<int> days = new("--max-days") { Description = "Drop events that have been queued for more days than this. Default: 30.", HelpName = "N" };
        Option<bool> skipTest = new("--skip-test") { Description = "Save the target without sending it a test event." };
        return new AdminVerb<TargetChange, EventAnswer>(EventActions.Set)
        {
            Options = [name, kind, address, topic, exchange, user, secret, signingKey, mechanism, ca, accounts, batch, bytes, days, skipTest],
            Read = flags => new TargetChange(
                new EventTarget(flags.GetValue(name), flags.GetValue(kind), flags.GetValue(address))
                {
                    Topic = flags.GetValue(topic), Exchange = flags.GetValue(exchange), User = flags.GetValue(user), Mechanism = flags.GetValue(mechanism),
                    Secret = Content(flags, secret), SigningKey = Content(flags, signingKey), Ca = Content(flags, ca),
                    Accounts = flags.GetValue(accounts), Batch = flags.GetValue(batch), MaxBytes = flags.GetValue(bytes), MaxDays = flags.GetValue(days),
                },
                flags.GetValue(skipTest)),
            Show = (console, answer) => console.WriteLine(answer.Message),
        }.Create(context);
    }

    public static Option<string> Flag(string name, string value, string description, bool required = false)
        => new(name) { Description = description, HelpName = value, Required = required };

    /// <summary>The text of the file that a flag names. Spaces around a pasted secret are not part of it.</summary>
    public static string? Content(ParseResult flags, Option<string> flag, bool keepsSpaces = false)
    {
        if (flags.GetValue(flag) is not { } path)
            return null;
        try
        {
            string all = TextFile.Read(path);
            return (keepsSpaces ? all.TrimEnd('\n') : all.Trim()) is { Length: > 0 } text
                ? text
                : throw new StartupException($"{flag.Name} {path} is empty", ExitCode.Usage);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or TextFileException or ArgumentException)
        {
            throw new StartupException($"cannot read {flag.Name} {path}: {error.Message}", ExitCode.Usage);
        }
    }
}
