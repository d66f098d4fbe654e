using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Identity;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary>What the environment of a node says about one event target. With neither target nor refusal, it is off.</summary>
/// <param name="Switch">Its variable <c>MINIO_NOTIFY_KIND_ENABLE_ID</c>.</param>
/// <param name="Kind">Null for a kind that Predastore does not have.</param>
/// <param name="Id">MinIO's name of the target.</param>
public sealed record TargetVariables(string Switch, TargetKind? Kind, string Id)
{
    public EventTarget? Target { get; init; }

    /// <summary>Names the variable that cannot be honoured. It has no value, because that may be a secret.</summary>
    public string? Refusal { get; init; }

    /// <summary>True if the variables switch this stored target off.</summary>
    public bool SwitchesOff(TargetRow stored)
        => this is { Target: null, Refusal: null } && Kind == stored.Kind
            && stored.Name == TargetNames.OfMinio(Id, stored.Kind, [stored]);
}

/// <summary>
/// Reads <c>MINIO_NOTIFY_KIND_KEY</c> and <c>MINIO_NOTIFY_KIND_KEY_ID</c>. As in MinIO, a target exists if it has the key
/// <c>ENABLE</c>. It is refused as a whole if one of its variables cannot be honoured.
/// </summary>
public static class NotifyVariables
{
    public const string Prefix = "MINIO_NOTIFY_";

    private const string Enable = "ENABLE";

    // Keys and IDs both have underscores, so only known keys can be told from those of another target.
    private const string CommonKeys = "COMMENT QUEUE_DIR QUEUE_LIMIT";

    private static readonly Dictionary<TargetKind, string> Keys = new()
    {
        [TargetKind.Webhook] = "ENDPOINT AUTH_TOKEN CLIENT_CERT CLIENT_KEY",
        [TargetKind.Nats] = """
            ADDRESS SUBJECT USERNAME PASSWORD TOKEN USER_CREDENTIALS NKEY_SEED TLS TLS_SKIP_VERIFY TLS_HANDSHAKE_FIRST
            CERT_AUTHORITY CLIENT_CERT CLIENT_KEY PING_INTERVAL JETSTREAM STREAMING STREAMING_CLUSTER_ID STREAMING_ASYNC
            STREAMING_MAX_PUB_ACKS_IN_FLIGHT
            """,
        [TargetKind.Kafka] = """
            BROKERS TOPIC TLS TLS_SKIP_VERIFY TLS_CLIENT_AUTH CLIENT_TLS_CERT CLIENT_TLS_KEY SASL SASL_USERNAME SASL_PASSWORD
            SASL_MECHANISM VERSION BATCH_SIZE BATCH_COMMIT_TIMEOUT PRODUCER_COMPRESSION_CODEC PRODUCER_COMPRESSION_LEVEL
            """,
        [TargetKind.Amqp] = """
            URL EXCHANGE EXCHANGE_TYPE ROUTING_KEY DELIVERY_MODE MANDATORY IMMEDIATE DURABLE INTERNAL NO_WAIT AUTO_DELETED
            ARGUMENTS PUBLISHING_CONFIRMS PUBLISHER_CONFIRMS
            """,
    };

    /// <param name="names">All variables of the environment.</param>
    /// <param name="find">Gives the value of a variable; null if it is empty.</param>
    public static List<TargetVariables> Read(IEnumerable<string> names, Func<string, string?> find)
    {
        List<TargetVariables> all = [];
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            if (name.Split('_', 5) is not ["MINIO", "NOTIFY", var kind, Enable, .. var id] || find(name) is not { } text)
                continue;
            var target = new TargetVariables(
                name, TargetNames.KindOf(kind.ToLowerInvariant()), id is [var given] ? given : McConfigLine.DefaultName);
            string suffix = name[$"{Prefix}{kind}_{Enable}".Length..];
            bool? isOn = McTargetSettings.SwitchOf(text);
            all.Add(Read(target, isOn, key => $"{Prefix}{kind}_{key.ToUpperInvariant()}{suffix}", find));
        }

        return all;
    }

    /// <summary>Keeps a node from connecting to the targets that its variables switch off. Their events stay queued.</summary>
    public static SinkOpener WithoutSwitchedOff(SinkOpener open, IReadOnlyList<TargetVariables> variables)
        => (target, cancel) => variables.FirstOrDefault(one => one.SwitchesOff(target)) is { } off
            ? Task.FromException<IEventSink>(new IOException($"{off.Switch} is off"))
            : open(target, cancel);

    private static TargetVariables Read(
        TargetVariables target, bool? isOn, Func<string, string> spell, Func<string, string?> find)
    {
        if (isOn is null)
            return Refuse("write on or off");
        if (target.Kind is not { } kind)
            return isOn == true ? Refuse("events go only to webhooks, NATS, Kafka and AMQP") : target;
        Dictionary<string, string> settings = [];
        foreach (string key in $"{CommonKeys} {Keys[kind]}".ToLowerInvariant().Split([' ', '\n']))
        {
            if (find(spell(key)) is { } value)
                settings[key == "publishing_confirms" ? "publisher_confirms" : key] = value;
        }

        if (isOn == false)
            return target;
        try
        {
            EventTarget read = McTargetSettings.Translate(kind, new McConfigLine("", target.Id, settings), spell).Target;
            TargetRows.Check(read);
            return target with { Target = read };
        }
        catch (Exception error) when (error is IamError or AdminException)
        {
            return Refuse(error.Message.TrimEnd('.'));
        }

        TargetVariables Refuse(string why) => target with { Refusal = $"the event target of {target.Switch} is refused: {why}" };
    }
}
