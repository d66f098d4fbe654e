using System.Text.Json.Serialization;
using Predastore.Http.Admin.Migration;

namespace Predastore.Http.Admin.Remotes;

/// <summary>Remotes (other S3 stores that this cluster may use), and the keys of clusters that replicate to this one.</summary>
public static class RemoteActions
{
    public static readonly AdminContract<RemoteChange, RemoteList> Set = new(
        "remote/set", AdminEffect.Converges, MigrationJson.Default.RemoteChange, MigrationJson.Default.RemoteList,
        "Register another S3 store, or change its address, its access key or who may replicate to it. A new key is tested "
        + "first.")
    {
        Needs = ["admin:SetBucketTarget"],
        UnderLock = LockRule.Allowed,
        Flags =
        [
            Name,
            new("--address URL", "The S3 endpoint, like https://minio.example.com:9000."),
            new("--key-id ID", "An access key ID of the remote, or a key from its 'remote accept'."),
            new("--secret-file FILE", "A file with the secret key.", "secret"),
            new("--session-token-file FILE", "A file with the session token of a temporary key.", "sessionToken"),
            new("--remote-ca --ca FILE", "The CA of the remote's certificate (PEM). Default: the system trust store.", "ca"),
            new("--region NAME", "The region of the remote. Default: us-east-1."),
            new("--plain-http", "Allow an address with http://."),
            new("--virtual-host",
                "Use virtual-hosted-style instead of path-style requests. '--virtual-host false' turns it off."),
            new("--requester-pays", "Accept the charges of Requester Pays buckets. '--requester-pays false' turns it off."),
            .. ProxyFlags("An HTTP proxy for the remote, like http://proxy.example.com:3128, or none to remove it."),
            new("--bucket BUCKET", "Test the key on this bucket, if it may not list all buckets."),
            new("--skip-test", "Save the remote without testing the connection."),
            new("--deletes", "Allow rules to replicate permanent deletions to the remote. '--deletes false' turns it off."),
            new("--bytes-per-second SIZE",
                "The bandwidth limit of replication, for all buckets of the remote together: a size such as 100MB, or none."),
        ],
        Examples =
        [
            "remote set --name old --address https://minio.example.com:9000 --key-id migrator --secret-file old.secret",
            "remote set --name dr --allow '123456789012:copy-*' --bytes-per-second 50MB",
        ],
    };

    public static readonly AdminContract<NoArguments, RemoteList> List = new(
        "remote/list", AdminEffect.Reads, MigrationJson.Default.NoArguments, MigrationJson.Default.RemoteList,
        "List the remotes, and the keys of clusters that may replicate to this one.")
    { Needs = ["admin:GetBucketTarget"], Examples = ["remote list"] };

    public static readonly AdminContract<RemoteName, RemoteList> Remove = new(
        "remote/remove", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "Remove a remote and its access key. It must not be in use by a migration or by replication.")
    { Needs = ["admin:SetBucketTarget"], UnderLock = LockRule.Allowed, Flags = [Name], Examples = ["remote remove --name old"] };

    public static readonly AdminContract<Acceptance, Accepted> Accept = new(
        "remote/accept", AdminEffect.Changes, MigrationJson.Default.Acceptance, MigrationJson.Default.Accepted,
        "Issue a replication key with which another Predastore cluster replicates to this one, or change its permissions.")
    {
        Needs = ["admin:AcceptReplication"],
        UnderLock = LockRule.PairsSites<Acceptance>(acceptance => acceptance.Site),
        Flags =
        [
            Source,
            new("--bucket PATTERN...",
                "The local buckets that the source cluster may write to; * is a wildcard. Replaces the previous list.",
                "buckets"),
            new("--deletes", "Also accept permanent deletions. An unversioned bucket requires this."),
            new("--restores", "Also let the source read its replicas back, to restore objects that it has lost."),
            new("--site", "The source is the other site of a standby pair, and replicates all buckets, deletions and settings."),
            new("--ahead-until TIME",
                "Accept versions with future timestamps (from a wrong clock) up to this time, like 2030-01-31T12:00Z."),
        ],
        Examples = ["remote accept --name main --bucket 'copy-*'", "remote accept --name main --site"],
    };

    public static readonly AdminContract<RemoteName, RemoteList> Revoke = new(
        "remote/revoke", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "Revoke a replication key. Data that was already replicated is kept.")
    {
        Needs = ["admin:AcceptReplication"],
        UnderLock = LockRule.Allowed,
        Flags = [Source],
        Examples = ["remote revoke --name main"],
    };

    internal static AdminContract[] All => [Set, List, Remove, Accept, Revoke];

    private static AdminFlag Name => new("--name NAME", "The name of the remote, such as old.") { IsRequired = true };

    private static AdminFlag Source => new("--name NAME", "A name for the source cluster.") { IsRequired = true };

    internal static AdminFlag[] ProxyFlags(string description) =>
    [
        new("--proxy URL", description, "proxy.address"),
        new("--proxy-credentials-file FILE", "A file with USER:PASSWORD.", "proxy.credentials"),
        new("--proxy-ca FILE", "The CA of an https:// proxy (PEM). Default: the system trust store.", "proxy.ca"),
    ];
}

/// <summary>
/// The settings of a remote. A new address also replaces the access key, region and CA. A key without an address replaces only
/// the access key, its secret and its session token.
/// </summary>
/// <param name="Address">Scheme, host and port of its S3 API.</param>
public sealed record RemoteChange(string? Name = null, string? Address = null, string? KeyId = null, string? Secret = null)
{
    /// <summary>Default: us-east-1.</summary>
    public string? Region { get; init; }

    /// <summary>The CA of its certificate, in PEM format. Default: the system's trusted CAs.</summary>
    public string? Ca { get; init; }

    /// <summary>True to allow an <c>http</c> address.</summary>
    public bool PlainHttp { get; init; }

    /// <summary>The session token of temporary credentials.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SessionToken { get; init; }

    /// <summary>True for virtual-hosted-style requests. Default: unchanged, and path-style for a new remote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? VirtualHost { get; init; }

    /// <summary>True to accept the charges of Requester Pays buckets. Default: unchanged.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? RequesterPays { get; init; }

    /// <summary>The proxy through which the nodes reach it. Default: unchanged, and none for a new remote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProxyChange? Proxy { get; init; }

    /// <summary>Test the key by listing this bucket. Default: the test lists all buckets.</summary>
    public string? Bucket { get; init; }

    /// <summary>True to save the remote without testing it.</summary>
    public bool SkipTest { get; init; }

    /// <summary>Who may replicate to it. Replaces the previous list. Default: unchanged, and nobody for a new remote.</summary>
    public IReadOnlyList<Allowance>? Allow { get; init; }

    /// <summary>True if rules may replicate permanent deletions to it. Default: unchanged, and false for a new remote.</summary>
    public bool? Deletes { get; init; }

    /// <summary>The bandwidth limit for replication to it; 0 means no limit. Default: unchanged.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>What MinIO's admin API returns for the remote. It is stored in plain text. Default: unchanged.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? MinioSettings { get; init; }

    /// <summary>Omits the secret, so that it cannot reach a log.</summary>
    public override string ToString() => $"remote {Name}";
}

/// <summary>The HTTP proxy of a remote.</summary>
/// <param name="Address">Scheme, host and port, or <c>none</c> to connect directly.</param>
/// <param name="Credentials"><c>USER:PASSWORD</c>, for Basic authentication.</param>
/// <param name="Ca">The CA of an HTTPS proxy, in PEM format. Default: the system's trusted CAs.</param>
public sealed record ProxyChange(string? Address = null, string? Credentials = null, string? Ca = null)
{
    /// <summary>Omits the credentials, so that they cannot reach a log.</summary>
    public override string ToString() => "proxy";
}

/// <summary>Allows the buckets of an account to replicate to matching buckets of a remote.</summary>
/// <param name="Account">The ID of an account of this cluster.</param>
/// <param name="Pattern">A pattern for bucket names in the remote; <c>*</c> matches any text.</param>
public sealed record Allowance(string? Account = null, string? Pattern = null);

/// <summary>The name of a remote, or of a replication key.</summary>
public sealed record RemoteName(string? Name = null);

/// <summary>All remotes, and all replication keys that this cluster has issued.</summary>
public sealed record RemoteList(IReadOnlyList<KnownRemote> Remotes, IReadOnlyList<AcceptedKey> Accepted);

/// <summary>A remote, without its secret.</summary>
/// <param name="OwnCa">False if the system's trusted CAs are used.</param>
/// <param name="Allow">Who may replicate to it.</param>
/// <param name="Deletes">True if rules may replicate permanent deletions to it.</param>
/// <param name="BytesPerSecond">The bandwidth limit for replication to it; 0 means no limit.</param>
public sealed record KnownRemote(
    string Name, string Address, string Region, string KeyId, bool OwnCa,
    IReadOnlyList<Allowance> Allow, bool Deletes, long BytesPerSecond)
{
    /// <summary>True if it uses temporary credentials.</summary>
    public bool HasSessionToken { get; init; }

    /// <summary>True if requests are virtual-hosted-style.</summary>
    public bool VirtualHost { get; init; }

    /// <summary>True if requests accept the charges of Requester Pays buckets.</summary>
    public bool RequesterPays { get; init; }

    /// <summary>The address of its proxy; null if the nodes connect directly.</summary>
    public string? Proxy { get; init; }

    /// <summary>True if the nodes authenticate to the proxy.</summary>
    public bool HasProxyCredentials { get; init; }
}
