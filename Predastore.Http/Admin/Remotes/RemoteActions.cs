using System.Text.Json.Serialization;
using Predastore.Http.Admin.Migration;

namespace Predastore.Http.Admin.Remotes;

/// <summary>Remotes (other S3 stores that this cluster may use), and the keys of clusters that replicate to this one.</summary>
public static class RemoteActions
{
    public static readonly AdminContract<RemoteChange, RemoteList> Set = new(
        "remote/set", AdminEffect.Converges, MigrationJson.Default.RemoteChange, MigrationJson.Default.RemoteList,
        "Register another S3 store, or change its address, its access key or who may replicate to it. A new key is tested "
        + "first.");

    public static readonly AdminContract<NoArguments, RemoteList> List = new(
        "remote/list", AdminEffect.Reads, MigrationJson.Default.NoArguments, MigrationJson.Default.RemoteList,
        "List the remotes, and the keys of clusters that may replicate to this one.");

    public static readonly AdminContract<RemoteName, RemoteList> Remove = new(
        "remote/remove", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "Remove a remote and its access key. It must not be in use by a migration or by replication.");

    public static readonly AdminContract<Acceptance, Accepted> Accept = new(
        "remote/accept", AdminEffect.Changes, MigrationJson.Default.Acceptance, MigrationJson.Default.Accepted,
        "Issue a replication key with which another Predastore cluster replicates to this one, or change its permissions.");

    public static readonly AdminContract<RemoteName, RemoteList> Revoke = new(
        "remote/revoke", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "Revoke a replication key. Data that was already replicated is kept.");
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
