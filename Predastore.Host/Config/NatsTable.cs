using Predastore.Http.Protocol;

namespace Predastore.Host.Config;

/// <summary><c>[nats]</c>: the broker whose requests the nodes answer. Paths are relative to the cluster file.</summary>
/// <param name="Servers">URLs of the brokers, all with or all without TLS.</param>
/// <param name="KeyId">The access key that the requests are carried out with.</param>
/// <param name="Prefix">Stands before the dot of each subject.</param>
/// <param name="Queue">The queue group of the nodes.</param>
public sealed record NatsTable(IReadOnlyList<Uri> Servers, string KeyId, string Prefix, string Queue)
{
    /// <summary>The user at the broker; null for none.</summary>
    public string? User { get; init; }

    /// <summary>Has the password of <see cref="User"/>, or else a token.</summary>
    public string? SecretFile { get; init; }

    /// <summary>The CA of the brokers; null for the authorities of the system.</summary>
    public string? Ca { get; init; }

    /// <summary>A .creds file, with the JWT and the NKey seed of a user.</summary>
    public string? CredsFile { get; init; }

    /// <summary>Has the NKey seed of a user.</summary>
    public string? NKeyFile { get; init; }

    /// <summary>The PEM certificate that the node shows to the brokers; null for none.</summary>
    public string? ClientCert { get; init; }

    /// <summary>The private key of <see cref="ClientCert"/>.</summary>
    public string? ClientKey { get; init; }

    public bool UsesTls => Servers[0].Scheme == "tls";

    /// <summary>The same with the paths of all files resolved.</summary>
    internal NatsTable WithPaths(Func<string?, string?> resolve) => this with
    {
        SecretFile = resolve(SecretFile),
        Ca = resolve(Ca),
        CredsFile = resolve(CredsFile),
        NKeyFile = resolve(NKeyFile),
        ClientCert = resolve(ClientCert),
        ClientKey = resolve(ClientKey),
    };

    internal static NatsTable? Read(TomlSection? nats)
    {
        if (nats is null)
            return null;
        string url = nats.RequiredString("url", "add url = \"nats://broker.example.com:4222\"");
        Uri[] servers = [.. url.Split(',', StringSplitOptions.TrimEntries).Select(Server)];
        if (servers.DistinctBy(server => server.Scheme).Count() > 1)
            throw nats.Error("url", "url has brokers with and without TLS; begin all with tls:// or all with nats://");
        string key = nats.RequiredString("access_key_id", "add the access key of the user that the requests run as");
        var table = new NatsTable(servers, key, Subject("prefix", "s3"), Subject("queue", "predastore"))
        {
            User = nats.OptionalString("user"),
            SecretFile = nats.OptionalString("secret_file"),
            Ca = nats.OptionalString("ca"),
            CredsFile = nats.OptionalString("creds_file"),
            NKeyFile = nats.OptionalString("nkey_file"),
            ClientCert = nats.OptionalString("client_cert"),
            ClientKey = nats.OptionalString("client_key"),
        };
        nats.Done();
        return table switch
        {
            { CredsFile: not null } when (table.NKeyFile ?? table.SecretFile ?? table.User) is not null
                => throw nats.Error("creds_file",
                    "creds_file contains complete credentials; remove nkey_file, secret_file and user"),
            { NKeyFile: not null } when (table.SecretFile ?? table.User) is not null
                => throw nats.Error("nkey_file", "nkey_file contains complete credentials; remove secret_file and user"),
            { ClientCert: not null, ClientKey: null } => throw nats.Missing("client_key", "add the private key of client_cert"),
            { ClientCert: null, ClientKey: not null } => throw nats.Missing("client_cert", "add the certificate of client_key"),
            { ClientCert: not null, UsesTls: false }
                => throw nats.Error("client_cert", "client_cert has no effect without TLS; begin url with tls://"),
            { User: not null, SecretFile: null } => throw nats.Missing("secret_file", "add the file with the password of user"),
            { Ca: not null, UsesTls: false } => throw nats.Error("ca", "ca has no effect without TLS; begin url with tls://"),
            _ => table,
        };

        Uri Server(string text) => Urls.TryParse(text, out Uri? server)
            && server is { Scheme: "nats" or "tls", Host.Length: > 0, UserInfo: "", PathAndQuery: "" or "/" }
            ? server
            : throw nats.Error("url", "url must be like nats://HOST:4222 or tls://HOST:4222; put a password in secret_file");

        string Subject(string name, string otherwise) => (nats.OptionalString(name) ?? otherwise) is var text
            && text.Split('.')
                .All(part => part.Length > 0 && part.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_'))
            ? text
            : throw nats.Error(name, $"{name} must be words of letters, digits, '-' and '_', with dots between them");
    }
}
