using System.Buffers.Text;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Identity;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary>Translates the settings of a <c>notify_*</c> line into an event target. It refuses every key left over.</summary>
internal sealed class McTargetSettings
{
    private readonly TargetKind _kind;
    private readonly Func<string, string> _spell;
    private readonly Dictionary<string, string> _unread, _shown;

    private McTargetSettings(TargetKind kind, McConfigLine line, Func<string, string> spell)
        => (_kind, _spell, _unread, _shown) = (kind, spell, line.Settings.ToDictionary(), line.Settings.ToDictionary());

    /// <summary>The target, and the settings without their secrets.</summary>
    /// <param name="kind">Of the target.</param>
    /// <param name="line">All its settings.</param>
    /// <param name="spell">Gives the name by which the user knows a key. Default: the key.</param>
    /// <exception cref="IamError">A setting is missing, invalid or unsupported.</exception>
    public static (EventTarget Target, Dictionary<string, string> Shown) Translate(
        TargetKind kind, McConfigLine line, Func<string, string>? spell = null)
    {
        var settings = new McTargetSettings(kind, line, spell ?? (key => key));
        return (settings.Read() with { Name = line.Name ?? McConfigLine.DefaultName }, settings._shown);
    }

    /// <summary>The value of a switch in any spelling that MinIO reads; null for any other text.</summary>
    public static bool? SwitchOf(string? text) => text?.ToLowerInvariant() switch
    {
        "on" or "true" or "t" or "1" or "enabled" => true,
        "off" or "false" or "f" or "0" or "disabled" => false,
        _ => null,
    };

    /// <summary>Takes <c>USER:PASSWORD@</c> out of a URL. The password is null if it has no colon.</summary>
    public static (string Url, string? User, string? Password) SplitUrl(string url, TargetKind kind)
    {
        if (url.Split("://", 2) is not [string scheme, string rest])
            return (url, null, null);

        // The path of a webhook may have an at sign, and people leave a slash in the password of a broker unescaped.
        int at = (kind == TargetKind.Webhook ? rest.Split('/', '?')[0] : rest).LastIndexOf('@');
        if (at < 0)
            return (url, null, null);
        string[] parts = Array.ConvertAll(rest[..at].Split(':', 2), Uri.UnescapeDataString);
        return ($"{scheme}://{rest[(at + 1)..]}", parts[0], parts.ElementAtOrDefault(1));
    }

    /// <summary>The value of an Authorization header for a user and a password.</summary>
    public static string BasicOf(string user, string? password)
        => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}";

    private EventTarget Read()
    {
        if (Switch("enable") == false)
            throw Invalid("a target cannot be disabled. Remove it, or the bucket notifications that use it");
        Tolerate("comment", "queue_dir", "queue_limit");
        EventTarget target = _kind switch
        {
            TargetKind.Webhook => Webhook(),
            TargetKind.Nats => Nats(),
            TargetKind.Kafka => Kafka(),
            _ => Amqp(),
        };

        // Among these are the keys that name a file of the host, which no S3 key may make a node read.
        string[] refused = [.. _unread.Where(one => one.Value is not ("" or "0s") && SwitchOf(one.Value) != false)
            .Select(one => _spell(one.Key))];
        return refused.Length == 0 ? target : throw Invalid(
            $"Predastore does not support {string.Join(", ", refused)}. See docs/guides/events.md");
    }

    private EventTarget Webhook()
    {
        (string url, string? user, string? password) = SplitUrl(Required("endpoint"), _kind);
        EventTarget target = At("endpoint", url);
        _shown["endpoint"] = url.Split('?')[0];
        string? token = Secret("auth_token");
        if (user is not null)
        {
            token = token is null ? BasicOf(user, password)
                : throw Invalid($"give either {_spell("auth_token")}, or a user and password in {_spell("endpoint")}");
        }

        return token?.Trim().Split(' ', 2, StringSplitOptions.TrimEntries) switch
        {
            [string bare] => target with { Secret = bare },
            ["Bearer", string bearer] => target with { Secret = bearer },
            ["Basic", string pair] when Base64.IsValid(pair) && Encoding.UTF8.GetString(Convert.FromBase64String(pair))
                .Split(':', 2) is [{ Length: > 0 } name, { Length: > 0 } secret] && BasicOf(name, secret) == $"Basic {pair}"
                => target with { User = name, Secret = secret },
            [string scheme, string credentials] => target with { AuthScheme = scheme, Secret = credentials },
            _ => target,
        };
    }

    private EventTarget Nats()
    {
        Tolerate("ping_interval");
        (string? user, string? password, string? token) = (Text("username"), Secret("password"), Secret("token"));
        if ((user is null ? password : token) is not null)
            throw Invalid($"give either {_spell("username")} and {_spell("password")}, or {_spell("token")}");
        return At("address", $"{(Switch("tls") == true ? "tls" : "nats")}://{Required("address")}") with
        {
            Topic = Required("subject"),
            User = user,
            Secret = password ?? token,
            CoreNats = Switch("jetstream") != true,
        };
    }

    private EventTarget Kafka()
    {
        Tolerate("version", "batch_size", "batch_commit_timeout");
        (string? user, string? mechanism) = (Text("sasl_username"), Text("sasl_mechanism"));
        if (Switch("sasl") == (user is null))
            throw Invalid($"give {_spell("sasl")}=on and {_spell("sasl_username")} together");
        if (mechanism is "sha256" or "sha512")
            mechanism = $"scram-sha-{mechanism[3..]}";
        return At("brokers", $"{(Switch("tls") == true ? "kafkas" : "kafka")}://{Required("brokers")}") with
        {
            Topic = Required("topic"),
            User = user,
            Secret = Secret("sasl_password"),
            Mechanism = user is null ? null : mechanism?.ToLowerInvariant(),
        };
    }

    private EventTarget Amqp()
    {
        Tolerate("no_wait", "delivery_mode", "publisher_confirms");
        (string url, string? user, string? password) = SplitUrl(Required("url"), _kind);
        _shown["url"] = url;
        (string? exchange, string? type) = (Text("exchange"), Text("exchange_type"));
        var declaration = new ExchangeDeclaration(type, Switch("durable") == true, Switch("auto_deleted") == true);
        bool isMandatory = Switch("mandatory") == true;
        return At("url", url) with
        {
            Exchange = exchange,
            Topic = exchange is null ? Required("routing_key") : Text("routing_key"),
            User = user,
            Secret = password,
            Declare = exchange is null || type is null ? null : declaration,

            // A headers exchange selects events. Any other routes all events of a target alike, so they can wait for a queue.
            DropUnrouted = exchange is not null && type == "headers" && !isMandatory,
        };
    }

    private EventTarget At(string key, string address)
    {
        try
        {
            TargetAddress.Parse(_kind, address);
            return new(Kind: TargetNames.Of(_kind), Address: address);
        }
        catch (AdminException error)
        {
            throw Invalid($"{_spell(key)} is not valid. {error.Message.TrimEnd('.')}");
        }
    }

    // These tune how MinIO delivers. Delivery is always queued, persistent and confirmed.
    private void Tolerate(params string[] keys) => Array.ForEach(keys, key => _unread.Remove(key));

    private string? Text(string key) => _unread.Remove(key, out string? value) && value.Length > 0 ? value : null;

    private string? Secret(string key) => _shown.Remove(key) ? Text(key) : null;

    private string Required(string key) => Text(key) ?? throw Invalid($"{_spell(key)} is missing");

    private bool? Switch(string key)
        => Text(key) is { } text ? SwitchOf(text) ?? throw Invalid($"{_spell(key)} must be on or off") : null;

    private IamError Invalid(string reason) => IamError.Invalid($"notify_{TargetNames.Of(_kind)}: {reason}.");
}
