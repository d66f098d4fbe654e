using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Admin.Events;

/// <summary>Checks what an operator says of a target and makes its row, and shows a row without its secrets.</summary>
public static class TargetRows
{
    private const long BytesDefault = 4L << 30;
    private const long BytesMin = 1 << 20;
    private const int DaysDefault = 30;
    private const int DaysMax = 3650;
    private const int BatchMax = 1000;
    private const int TextBytesMax = 249;
    private const int CaCharsMax = 16 << 10;
    private const int AccountsMax = 100;
    private const int SchemeCharsMax = 32;

    /// <exception cref="AdminException">The target is not valid.</exception>
    public static TargetRow Read(EventTarget target, Shards.Crypto.MasterKeys masters)
    {
        (TargetRow row, TargetSecrets secrets) = Check(target);
        if (secrets.CalculateSize() > 0)
            row.Secrets = masters.WrapSecret(secrets.ToByteArray());
        return row;
    }

    /// <summary>The unwrapped secrets of a target.</summary>
    public static TargetSecrets SecretsOf(TargetRow row, Shards.Crypto.MasterKeys masters)
        => TargetSecrets.Parser.ParseFrom(row.Secrets.IsEmpty ? [] : masters.Unwrap(KeyPurpose.StoredSecret, row.Secrets.Span));

    /// <summary>True if the rows differ at most in their queues and accounts, and in how their secrets are wrapped.</summary>
    public static bool DeliverAlike(TargetRow one, TargetRow other, Shards.Crypto.MasterKeys masters)
    {
        return Bare(one).Equals(Bare(other)) && SecretsOf(one, masters).Equals(SecretsOf(other, masters));

        static TargetRow Bare(TargetRow row)
        {
            TargetRow bare = new(row) { Secrets = ByteString.Empty, BytesMax = 0, DaysMax = 0, Batch = 0 };
            bare.Accounts.Clear();
            bare.MinioSettings.Clear();
            return bare;
        }
    }

    /// <summary>The row of a target without its secrets, and those.</summary>
    /// <exception cref="AdminException">The target is not valid.</exception>
    internal static (TargetRow Row, TargetSecrets Secrets) Check(EventTarget target)
    {
        TargetKind kind = TargetNames.KindOf(target.Kind).GetValueOrDefault();
        Require(TargetNames.IsValid(target.Name, kind),
            $"A target name must have 1 to {TargetNames.CharsMax} letters, digits, hyphens and underscores.");
        Require(TargetNames.Of(kind) == target.Kind, "The target kind must be webhook, nats, kafka or amqp.");
        Require(target.MaxBytes is 0 or >= BytesMin, "The outbox must have room for at least 1 MiB.");
        Require(target.MaxDays is >= 0 and <= DaysMax, $"Events can be queued for 1 to {DaysMax} days.");
        Require(target.Batch is >= 0 and <= BatchMax, $"A batch must have 1 to {BatchMax} events.");
        IReadOnlyList<string> accounts = target.Accounts ?? [];
        Require(accounts.Count <= AccountsMax && !accounts.Any(string.IsNullOrEmpty),
            $"A target can list at most {AccountsMax} accounts, each by its id.");
        string address = target.Address ?? "";
        bool usesTls = TargetAddress.Parse(kind, address).UsesTls;
        var row = new TargetRow
        {
            Name = target.Name, Kind = kind, Address = kind == TargetKind.Webhook ? address.Split('?')[0] : address,
            Topic = Text(target.Topic, "topic"), Exchange = Text(target.Exchange, "exchange"), User = Text(target.User, "user"), Mechanism = target.Mechanism ?? "",
            Ca = string.IsNullOrWhiteSpace(target.Ca) ? "" : Authorities(target.Ca), Accounts = { accounts.Distinct() },
            BytesMax = (ulong)(target.MaxBytes == 0 ? BytesDefault : target.MaxBytes), DaysMax = (uint)(target.MaxDays == 0 ? DaysDefault : target.MaxDays),
            Batch = (uint)Math.Max(1, target.Batch),
            CoreNats = target.CoreNats, DropUnrouted = target.DropUnrouted, AuthScheme = target.AuthScheme ?? "",
            Declare = target.Declare is (var type, var isDurable, var deletesItself)
                ? new() { Type = Text(type, "exchange type"), Durable = isDurable, AutoDelete = deletesItself }
                : null,
        };
        Require(usesTls || row.Ca.Length == 0, "A CA is given, but the address does not use TLS.");
        var secrets = new TargetSecrets { Secret = target.Secret ?? "", SigningKey = target.SigningKey ?? "", Query = address[row.Address.Length..] };
        CheckKind(row, secrets);
        CheckOptions(row, secrets);
        Require(secrets.CalculateSize() <= KeyWrap.SecretBytesMax,
            "The secret, the signing key and the query of the address are limited to about 1,000 bytes in total.");
        return (row, secrets);
    }

    /// <summary>The target without its secrets. The path of a webhook is often a secret too.</summary>
    public static EventTarget Show(TargetRow row, bool withPath = true)
        => new(row.Name, TargetNames.Of(row.Kind), withPath ? row.Address : string.Join('/', row.Address.Split('/').Take(3)))
    {
        Topic = OrNull(row.Topic), Exchange = OrNull(row.Exchange), User = OrNull(row.User), Mechanism = OrNull(row.Mechanism), Ca = OrNull(row.Ca),
        Accounts = [.. row.Accounts], MaxBytes = (long)row.BytesMax, MaxDays = (int)row.DaysMax, Batch = (int)row.Batch,
        CoreNats = row.CoreNats, DropUnrouted = row.DropUnrouted, AuthScheme = OrNull(row.AuthScheme),
        Declare = row.Declare is { } exchange ? new(exchange.Type, exchange.Durable, exchange.AutoDelete) : null,
    };

    private static void CheckKind(TargetRow row, TargetSecrets secrets)
    {
        Require(row.Kind == TargetKind.Amqp || row.Exchange.Length == 0, "Only an amqp target has an exchange.");
        Require(row.Kind == TargetKind.Webhook || (secrets.SigningKey.Length == 0 && row.Batch == 1), "Only a webhook has a signing key or a batch.");
        Require(row.Mechanism.Length == 0 || row is { Kind: TargetKind.Kafka, User.Length: > 0 },
            "Only a kafka target with a user has a SASL mechanism.");
        Require(row.Mechanism is "" or "plain" or "scram-sha-256" or "scram-sha-512",
            "The mechanism must be plain, scram-sha-256 or scram-sha-512.");
        Require(row.User.Length == 0 || secrets.Secret.Length > 0, "A user needs a secret, which is the password.");
        Require(!secrets.Secret.Any(char.IsControl), "The secret must be one line.");
        bool hasToken = row.User.Length == 0 && secrets.Secret.Length > 0;
        Require(!hasToken || row.Kind is TargetKind.Webhook or TargetKind.Nats, "The secret of this kind of target is a password, and needs a user.");
        Require(!hasToken || Ascii.IsValid(secrets.Secret), "A token must contain only ASCII characters.");
        (bool fits, string rule) = row.Kind switch
        {
            TargetKind.Webhook => (row.Topic.Length == 0, "A webhook has no topic."),
            TargetKind.Nats => (row.Topic.Split('.').All(word => word is not ("" or "*" or ">") && !word.Any(char.IsWhiteSpace)),
                "The topic must be a NATS subject without spaces or wildcards, such as s3.events."),
            TargetKind.Kafka => (row.Topic.Length > 0 && row.Topic.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '-' or '_'),
                "The topic must be a Kafka topic name: letters, digits, dots, hyphens and underscores."),
            _ => (row.Topic.Length + row.Exchange.Length > 0, "Without an exchange, the topic must be the name of a queue."),
        };
        Require(fits, rule);
    }

    private static void CheckOptions(TargetRow row, TargetSecrets secrets)
    {
        Require(!row.CoreNats || row.Kind == TargetKind.Nats, "Only a nats target can use core NATS.");
        Require(row is { Declare: null, DropUnrouted: false } or { Exchange.Length: > 0 },
            "Only a target with an exchange can declare it, or drop unrouted events.");
        Require(row.Declare is null or { Type: "direct" or "fanout" or "topic" or "headers" or ['x', '-', ..] },
            "The exchange type must be direct, fanout, topic or headers, or begin with x-.");
        Require(row.AuthScheme.Length == 0 || (row is { Kind: TargetKind.Webhook, User: "" } && secrets.Secret.Length > 0),
            "Only a webhook with a token has an authorization scheme.");
        Require(row.AuthScheme.Length <= SchemeCharsMax
            && row.AuthScheme.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.'),
            $"An authorization scheme must be one word of at most {SchemeCharsMax} letters, digits and hyphens.");
    }

    // Only the certificates are stored, because the file may hold a private key too.
    private static string Authorities(string pem)
    {
        Require(pem.Length <= CaCharsMax,
            $"The CA has more than {CaCharsMax} characters. Include only the CA certificates that the target needs.");
        try
        {
            return PemText.Certificates(pem, "the CA").ExportCertificatePems();
        }
        catch (Exception error) when (error is CryptographicException or InvalidDataException)
        {
            throw new AdminException(AdminFault.Invalid, $"The CA must be PEM certificates: {error.Message}");
        }
    }

    private static string Text(string? text, string what)
    {
        text ??= "";
        Require(Encoding.UTF8.GetByteCount(text) <= TextBytesMax && !text.Any(char.IsControl), $"The {what} must be one line of at most {TextBytesMax} bytes.");
        return text;
    }
}
