using Predastore.Http.Protocol;
using static Predastore.Host.Config.NodeSetting;

namespace Predastore.Host.Config;

/// <summary>The types and rules of the tables that name another system: Vault and NATS.</summary>
internal static class ServiceTables
{
    public static Uri VaultAddressOf(Given given)
    {
        if (!Urls.TryParse(given.Text.TrimEnd('/') + "/", out Uri? url)
            || url is not { Scheme: "https" or "http", Query: "", UserInfo: "" })
            throw given.Wrong($"address \"{given.Text}\" is not a URL; write it like \"https://vault.example.com:8200\"");
        return url.Scheme == "https" || HostAddress.IsLoopback(url.Host) ? url : throw given.Wrong(
            "address must begin with https, because keys are sent over the connection; http is possible only on loopback");
    }

    public static string VaultMountOf(Given given) => given.Text.Trim('/') is var mount && mount.Split('/').All(
        part => part.Any(char.IsAsciiLetterOrDigit)
            && part.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.'))
        ? mount
        : throw given.Wrong($"mount \"{mount}\" is not the path of a secrets engine; write it like \"transit\"");

    public static Uri[] BrokersOf(Given given)
    {
        Uri[] brokers = Array.ConvertAll(given.Text.Split(',', StringSplitOptions.TrimEntries), text
            => Urls.TryParse(text, out Uri? url)
                && url is { Scheme: "nats" or "tls", Host.Length: > 0, UserInfo: "", PathAndQuery: "" or "/" }
                ? url
                : throw given.Wrong("url must be like nats://HOST:4222 or tls://HOST:4222; put a password in secret_file"));
        return brokers.DistinctBy(broker => broker.Scheme).Count() == 1
            ? brokers
            : throw given.Wrong("url has brokers with and without TLS; begin all with tls:// or all with nats://");
    }

    public static SettingType<string> Subject(string key) => SettingTypes.Text.Where(
        text => text.Split('.').All(
            part => part.Length > 0 && part.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_')),
        _ => $"{key} must be words of letters, digits, '-' and '_', with dots between them");

    public static bool NatsUsesTls(SettingValues nats) => nats.Of(NatsBrokers)[0].Scheme == "tls";

    public static void CheckNats(SettingValues nats)
    {
        bool hasLogin = nats.Has(NatsSecretFile) || nats.Has(NatsUser);
        if (nats.Has(NatsCredsFile) && (hasLogin || nats.Has(NatsNKeyFile)))
            throw nats.Wrong(NatsCredsFile, "creds_file contains complete credentials; remove nkey_file, secret_file and user");
        if (nats.Has(NatsNKeyFile) && hasLogin)
            throw nats.Wrong(NatsNKeyFile, "nkey_file contains complete credentials; remove secret_file and user");
        if (nats.Has(NatsClientCert) && !nats.Has(NatsClientKey))
            throw nats.Missing(NatsClientKey, "add the private key of client_cert");
        if (nats.Has(NatsClientKey) && !nats.Has(NatsClientCert))
            throw nats.Missing(NatsClientCert, "add the certificate of client_key");
        if (nats.Has(NatsUser) && !nats.Has(NatsSecretFile))
            throw nats.Missing(NatsSecretFile, "add the file with the password of user");
        if (!NatsUsesTls(nats) && Array.Find([NatsClientCert, NatsCa], nats.Has) is { } row)
            throw nats.Wrong(row, $"{row.Key} has no effect without TLS; begin url with tls://");
    }
}
