using System.Text.RegularExpressions;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Http.Admin.Events;
using Predastore.Shards.Crypto;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Admin.Alerts;

/// <summary>
/// Checks the settings of an alert target and makes its row, and shows a row without its secrets. The connection has the rules
/// of a webhook for events. Chats and heartbeat services put their secret into the path, so the path is wrapped too.
/// </summary>
public static partial class AlertTargetRows
{
    private const int RecipientsMax = 20, MailboxCharsMax = 254;

    /// <exception cref="AdminException">The target is not valid.</exception>
    public static AlertTargetRow Read(AlertTarget target, Shards.Crypto.MasterKeys masters, long nowMs)
    {
        AlertKind[] kinds = [.. Enum.GetValues<AlertKind>().Where(kind => NameOf(kind) == target.Kind)];
        Require(kinds.Length == 1, "The kind must be chat, webhook, mail, events or heartbeat.");
        AlertKind kind = kinds[0];
        string severity = target.Severity ?? Severity.Notice;
        Require(Severity.Words.Contains(severity), $"The severity must be one of {string.Join(", ", Severity.Words)}.");
        Require(kind != AlertKind.AlertHeartbeat || target.Severity is null, "A heartbeat has no severity.");
        Require(kind == AlertKind.AlertMail || target is { To: null or [], From: null },
            "Only mail has a sender and recipients.");
        Require(kind == AlertKind.AlertWebhook || target.SigningKey is null, "Only a webhook has a signing key.");
        Require(
            kind == AlertKind.AlertEvents
                ? target is { EventTarget.Length: > 0, Address: null, User: null, Secret: null, Ca: null }
                : target is { EventTarget: null, Address: not null },
            "The kind events needs --event-target, and no address, user, secret or CA. The other kinds need an address instead.");
        AlertTargetRow row = new() { Kind = kind, Severity = severity, CreatedMs = nowMs };
        row.EventTarget = target.EventTarget ?? "";
        if (kind == AlertKind.AlertMail)
            ReadMailboxes(target, row);
        row.Connection = Connection(target, kind, masters);
        return row;
    }

    public static AlertTarget Show(AlertTargetRow row)
        => new(row.Connection.Name, NameOf(row.Kind), OrNull(row.Connection.Address))
        {
            To = row.To.Count > 0 ? [.. row.To] : null,
            From = OrNull(row.From),
            EventTarget = OrNull(row.EventTarget),
            Severity = row.Kind == AlertKind.AlertHeartbeat ? null : row.Severity,
            User = OrNull(row.Connection.User),
            Ca = OrNull(row.Connection.Ca),
        };

    /// <summary>True if the rows differ at most in their age, and in how their secrets are wrapped.</summary>
    public static bool AreAlike(AlertTargetRow one, AlertTargetRow other, Shards.Crypto.MasterKeys masters)
    {
        return Bare(one).Equals(Bare(other)) && TargetRows.DeliverAlike(one.Connection, other.Connection, masters);

        static AlertTargetRow Bare(AlertTargetRow row) => new(row) { CreatedMs = 0, Connection = null };
    }

    private static void ReadMailboxes(AlertTarget target, AlertTargetRow row)
    {
        Require(target.To is { Count: > 0 and <= RecipientsMax },
            $"Mail needs 1 to {RecipientsMax} recipients: add --to ADDRESS.");
        Require(target.Secret is null || target.User is not null, "The secret of a mail server is a password, and needs a user.");
        foreach (string? mailbox in target.To.Append(target.From ?? target.To[0]))
        {
            Require(
                mailbox is { Length: <= MailboxCharsMax } && Mailbox().IsMatch(mailbox),
                $"'{mailbox}' is not a mail address like ops@example.com. Give each address by itself, without a name.");
        }

        row.To.AddRange(target.To.Distinct());
        row.From = target.From ?? target.To[0];
    }

    private static TargetRow Connection(AlertTarget target, AlertKind kind, Shards.Crypto.MasterKeys masters)
    {
        string address = kind switch
        {
            AlertKind.AlertEvents => "http://unused",
            AlertKind.AlertMail => MailServer.Parse(target.Address!).AsWebhook,
            _ => target.Address!,
        };
        var webhook = new EventTarget(target.Name, "webhook", address)
        {
            User = target.User,
            Secret = target.Secret,
            SigningKey = target.SigningKey,
            Ca = target.Ca,
        };
        (TargetRow row, TargetSecrets secrets) = TargetRows.Check(webhook);
        string server = string.Join('/', row.Address.Split('/').Take(3));
        secrets.Query = row.Address[server.Length..] + secrets.Query;
        Require(
            secrets.CalculateSize() <= KeyWrap.SecretBytesMax,
            "The secret, the signing key and the path of the address are limited to about 1,000 bytes in total.");
        return new TargetRow
        {
            Name = row.Name,
            Kind = TargetKind.Webhook,
            Address = kind switch { AlertKind.AlertEvents => "", AlertKind.AlertMail => target.Address!, _ => server },
            User = row.User,
            Ca = row.Ca,
            Secrets = secrets.CalculateSize() > 0 ? masters.WrapSecret(secrets.ToByteArray()) : ByteString.Empty,
        };
    }

    private static string NameOf(AlertKind kind) => kind.ToString()["Alert".Length..].ToLowerInvariant();

    [GeneratedRegex(@"\A[A-Za-z0-9!#$%&'*+/=?^_{|}~-]+(\.[A-Za-z0-9!#$%&'*+/=?^_{|}~-]+)*@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*\z")]
    private static partial Regex Mailbox();
}
