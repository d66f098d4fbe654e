using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Events;
using Predastore.Http.Identity;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// A stored event target in MinIO's terms. As in MinIO, a change keeps the settings that it does not name, including secrets.
/// But a secret that did not come through MinIO's API is never shown by it, and never follows the target to another server.
/// </summary>
internal sealed class McStoredTarget(TargetRow row, MasterKeys masters)
{
    private static readonly string[] SecretKeys = ["auth_token", "password", "token", "sasl_password", "url"];

    private readonly TargetSecrets _secrets = TargetRows.SecretsOf(row, masters);

    private bool IsFromMc => row.MinioSettings.Count > 0;

    /// <summary>What <c>mc admin config get</c> shows. Terraform compares the whole endpoint, with its query.</summary>
    public Dictionary<string, string> Shown() => IsFromMc
        ? row.MinioSettings.ToDictionary(one => one.Key, one => one.Key == "endpoint" ? one.Value + _secrets.Query : one.Value)
        : Describe();

    /// <summary>The target after some of its settings have changed.</summary>
    /// <exception cref="IamError">The result is not valid, or would give a secret away.</exception>
    public TargetChange Change(McConfigLine line)
    {
        IReadOnlyDictionary<string, string> given = line.Settings;
        Dictionary<string, string> settings = WithSecrets();
        bool hasNewLogin = given.TryGetValue("endpoint", out string? endpoint)
            && McTargetSettings.SplitUrl(endpoint, row.Kind).User is not null;
        bool keepsSecret = _secrets.Secret.Length > 0 && !hasNewLogin
            && !Array.Exists(SecretKeys, key => given.ContainsKey(key) && settings.ContainsKey(key));
        if (hasNewLogin)
            settings.Remove("auth_token");
        foreach ((string key, string value) in given)
            settings[key] = value;
        (EventTarget target, Dictionary<string, string> shown) = McTargetSettings.Translate(
            row.Kind, line with { Name = row.Name, Settings = settings });
        if (keepsSecret && !IsFromMc
            && !TargetAddress.Parse(row.Kind, target.Address!).HasServersOf(TargetAddress.Parse(row.Kind, row.Address)))
        {
            throw IamError.Invalid($"The target {row.Name} has a secret that was not set with mc, and that is not sent to "
                + "another server. Give the token or password together with the new address, or give an empty one.");
        }

        // Earlier releases waited for a stream without being asked to.
        target = WithOwnSettings(target) with
        {
            CoreNats = given.ContainsKey("jetstream") ? target.CoreNats : row.CoreNats,
            DropUnrouted = target.DropUnrouted
                || (row.DropUnrouted && !given.Keys.Any(key => key is "exchange" or "exchange_type" or "mandatory")),
        };
        bool staysHidden = !IsFromMc && (keepsSecret || (_secrets.Query.Length > 0 && endpoint is null));
        return new TargetChange(target) { MinioSettings = staysHidden ? null : shown };
    }

    /// <summary>Adds the stored settings for which MinIO has no key.</summary>
    public EventTarget WithOwnSettings(EventTarget target) => target with
    {
        Name = row.Name,
        Ca = TargetAddress.Parse(row.Kind, target.Address!).UsesTls ? row.Ca : null,
        SigningKey = _secrets.SigningKey,
        Accounts = [.. row.Accounts],
        MaxBytes = (long)row.BytesMax,
        MaxDays = (int)row.DaysMax,
        Batch = (int)row.Batch,
    };

    /// <summary>True if storing this target would change nothing.</summary>
    public bool IsSameAs(EventTarget target)
        => TargetRows.Check(target).Equals((new TargetRow(row) { Secrets = ByteString.Empty }, _secrets));

    private static string TextOf(bool isOn) => isOn ? "on" : "off";

    private Dictionary<string, string> WithSecrets()
    {
        Dictionary<string, string> settings = Shown();
        (string user, string secret) = (row.User, _secrets.Secret);
        if (row.Kind == TargetKind.Webhook)
            settings["endpoint"] = row.Address + _secrets.Query;
        if (secret.Length == 0)
            return settings;
        (string key, string value) = row.Kind switch
        {
            TargetKind.Webhook when user.Length > 0 => ("auth_token", McTargetSettings.BasicOf(user, secret)),
            TargetKind.Webhook => ("auth_token", $"{(row.AuthScheme is "" ? "Bearer" : row.AuthScheme)} {secret}"),
            TargetKind.Nats => (user.Length > 0 ? "password" : "token", secret),
            TargetKind.Kafka => ("sasl_password", secret),
            _ => ("url", string.Join(
                $"://{Uri.EscapeDataString(user)}:{Uri.EscapeDataString(secret)}@", row.Address.Split("://", 2))),
        };
        settings[key] = value;
        return settings;
    }

    // The settings of a target from 's3d admin events set', or from variables.
    private Dictionary<string, string> Describe()
    {
        string hosts = row.Address.Split("://")[^1], tls = TextOf(TargetAddress.Parse(row.Kind, row.Address).UsesTls);
        Dictionary<string, string> settings = row.Kind switch
        {
            TargetKind.Webhook => new() { ["endpoint"] = row.Address },
            TargetKind.Nats => new()
            {
                ["address"] = hosts,
                ["subject"] = row.Topic,
                ["username"] = row.User,
                ["tls"] = tls,
                ["jetstream"] = TextOf(!row.CoreNats),
            },
            TargetKind.Kafka => new() { ["brokers"] = hosts, ["topic"] = row.Topic, ["sasl_username"] = row.User, ["tls"] = tls },
            _ => new() { ["url"] = row.Address, ["exchange"] = row.Exchange, ["routing_key"] = row.Topic },
        };
        if (row.Mechanism.Length > 0)
            settings["sasl_mechanism"] = row.Mechanism.Replace("scram-sha-", "sha", StringComparison.Ordinal);
        if (row.Declare is { } exchange)
        {
            (settings["exchange_type"], settings["durable"], settings["auto_deleted"]) =
                (exchange.Type, TextOf(exchange.Durable), TextOf(exchange.AutoDelete));
            settings["mandatory"] = TextOf(!row.DropUnrouted);
        }

        return settings;
    }
}
