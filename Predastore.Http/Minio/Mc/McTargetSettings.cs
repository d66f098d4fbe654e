using System.Buffers.Text;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Events;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary>Translates the settings of a <c>notify_*</c> line into an event target. It refuses every key left over.</summary>
internal sealed class McTargetSettings
{
    private readonly McConfigLine _line;
    private readonly Dictionary<string, string> _unread, _shown;

    private McTargetSettings(McConfigLine line)
        => (_line, _unread, _shown) = (line, line.Settings.ToDictionary(), line.Settings.ToDictionary());

    /// <summary>The target, and the settings without their secrets.</summary>
    /// <exception cref="IamError">A setting is missing, invalid or unsupported.</exception>
    public static (EventTarget Target, Dictionary<string, string> Shown) Translate(TargetKind kind, McConfigLine line)
    {
        var settings = new McTargetSettings(line);
        return (settings.Read(kind) with { Name = line.Name ?? McConfigLine.DefaultName }, settings._shown);
    }

    /// <summary>The settings of a target from <c>s3d admin events set</c>.</summary>
    public static Dictionary<string, string> Describe(TargetRow row)
    {
        string hosts = row.Address.Split("://")[^1], tls = TargetAddress.Parse(row.Kind, row.Address).UsesTls ? "on" : "off";
        return row.Kind switch
        {
            TargetKind.Webhook => new() { ["endpoint"] = row.Address },
            TargetKind.Nats => new()
            {
                ["address"] = hosts,
                ["subject"] = row.Topic,
                ["username"] = row.User,
                ["tls"] = tls,
                ["jetstream"] = "on",
            },
            TargetKind.Kafka => new() { ["brokers"] = hosts, ["topic"] = row.Topic, ["sasl_username"] = row.User, ["tls"] = tls },
            _ => new() { ["url"] = row.Address, ["exchange"] = row.Exchange, ["routing_key"] = row.Topic },
        };
    }

    private EventTarget Read(TargetKind kind)
    {
        if (Switch("enable") == false)
            throw Invalid("a target cannot be disabled. Remove it, or the bucket notifications that use it");
        Tolerate("comment", "queue_dir", "queue_limit");
        EventTarget target = kind switch
        {
            TargetKind.Webhook => Webhook(),
            TargetKind.Nats => Nats(),
            TargetKind.Kafka => Kafka(),
            _ => Amqp(),
        };

        // Among these are the keys that name a file of the host, which no S3 key may make a node read.
        string[] refused = [.. _unread.Where(one => one.Value is not ("" or "off" or "0" or "0s")).Select(one => one.Key)];
        return refused.Length == 0 ? target : throw Invalid(
            $"Predastore does not support {string.Join(", ", refused)}. See docs/guides/automation.md");
    }

    private EventTarget Webhook()
    {
        var target = new EventTarget(Kind: "webhook", Address: Required("endpoint"));
        _shown["endpoint"] = target.Address!.Split('?')[0];
        return Secret("auth_token")?.Split(' ') switch
        {
            null => target,
            [string token] => target with { Secret = token },
            ["Bearer", string token] => target with { Secret = token },
            ["Basic", string pair] when Base64.IsValid(pair)
                && Encoding.UTF8.GetString(Convert.FromBase64String(pair)).Split(':', 2) is [{ Length: > 0 } user, string secret]
                => target with { User = user, Secret = secret },
            _ => throw Invalid("auth_token must be TOKEN, \"Bearer TOKEN\" or \"Basic BASE64\""),
        };
    }

    private EventTarget Nats()
    {
        Tolerate("jetstream", "ping_interval");
        (string? user, string? password, string? token) = (Text("username"), Secret("password"), Secret("token"));
        if ((user is null ? password : token) is not null)
            throw Invalid("give either username and password, or token");
        string address = $"{(Switch("tls") == true ? "tls" : "nats")}://{Required("address")}";
        return new(Kind: "nats", Address: address) { Topic = Required("subject"), User = user, Secret = password ?? token };
    }

    private EventTarget Kafka()
    {
        Tolerate("version", "batch_size", "batch_commit_timeout");
        (string? user, string? mechanism) = (Text("sasl_username"), Text("sasl_mechanism"));
        if (Switch("sasl") == (user is null))
            throw Invalid("give sasl=on and sasl_username together");
        if (mechanism is "sha256" or "sha512")
            mechanism = $"scram-sha-{mechanism[3..]}";
        return new(Kind: "kafka", Address: $"{(Switch("tls") == true ? "kafkas" : "kafka")}://{Required("brokers")}")
        {
            Topic = Required("topic"),
            User = user,
            Secret = Secret("sasl_password"),
            Mechanism = user is null ? null : mechanism?.ToLowerInvariant(),
        };
    }

    private EventTarget Amqp()
    {
        Tolerate("exchange_type", "durable", "auto_deleted", "no_wait", "mandatory", "delivery_mode", "publisher_confirms");
        string url = Required("url");
        string[] credentials = [];
        if (url.Split("://", 2) is [string scheme, string rest] && rest.LastIndexOf('@') is >= 0 and int at)
        {
            credentials = [.. rest[..at].Split(':', 2).Select(part => Uri.UnescapeDataString(part))];
            _shown["url"] = url = $"{scheme}://{rest[(at + 1)..]}";
        }

        return new(Kind: "amqp", Address: url)
        {
            Exchange = Text("exchange"),
            Topic = Required("routing_key"),
            User = credentials.ElementAtOrDefault(0),
            Secret = credentials.ElementAtOrDefault(1),
        };
    }

    // These tune how MinIO delivers. Delivery is always queued, persistent and confirmed, and a test event proves the route.
    private void Tolerate(params string[] keys) => Array.ForEach(keys, key => _unread.Remove(key));

    private string? Text(string key) => _unread.Remove(key, out string? value) && value.Length > 0 ? value : null;

    private string? Secret(string key) => _shown.Remove(key) ? Text(key) : null;

    private string Required(string key) => Text(key) ?? throw Invalid($"{key} is missing. Give all settings in one command");

    private bool? Switch(string key) => Text(key) switch
    {
        null => null,
        "on" or "true" => true,
        "off" or "false" => false,
        _ => throw Invalid($"{key} must be on or off"),
    };

    private IamError Invalid(string reason) => IamError.Invalid($"{_line.Subsystem}: {reason}.");
}
