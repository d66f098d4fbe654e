using System.Text.Json.Serialization;
using Predastore.Http.Admin.Migration;

namespace Predastore.Http.Admin.Remotes;

/// <summary>The other S3 stores that the cluster may use, and the keys of clusters that replicate to it.</summary>
public static class RemoteActions
{
    public static readonly AdminContract<RemoteChange, RemoteList> Set = new(
        "remote/set", AdminEffect.Converges, MigrationJson.Default.RemoteChange, MigrationJson.Default.RemoteList,
        "Enter another S3 store, or change its address, its key or who may replicate to it. The node tests a key first.");

    public static readonly AdminContract<NoArguments, RemoteList> List = new(
        "remote/list", AdminEffect.Reads, MigrationJson.Default.NoArguments, MigrationJson.Default.RemoteList,
        "Show the other stores, and the keys of clusters that may replicate to this one.");

    public static readonly AdminContract<RemoteName, RemoteList> Remove = new(
        "remote/remove", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "Forget another store and its key. No move and no replication may need it.");

    public static readonly AdminContract<Acceptance, Accepted> Accept = new(
        "remote/accept", AdminEffect.Changes, MigrationJson.Default.Acceptance, MigrationJson.Default.Accepted,
        "Issue a key with which another Predastore replicates to this one, or change what such a key may do.");

    public static readonly AdminContract<RemoteName, RemoteList> Revoke = new(
        "remote/revoke", AdminEffect.Changes, MigrationJson.Default.RemoteName, MigrationJson.Default.RemoteList,
        "End a key that was issued for replication. What has arrived stays.");
}

/// <summary>
/// Another store. An address replaces key, region and CA too. A key without an address replaces only the key, its secret
/// and its session token.
/// </summary>
/// <param name="Address">Scheme, host and port of its S3 API.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RemoteChange(string? Name = null, string? Address = null, string? KeyId = null, string? Secret = null)
{
    /// <summary>Without it, us-east-1.</summary>
    public string? Region { get; init; }

    /// <summary>The CA of its certificate, in PEM. Without it, the authorities of the system count.</summary>
    public string? Ca { get; init; }

    /// <summary>True to allow an address with <c>http</c>.</summary>
    public bool PlainHttp { get; init; }

    /// <summary>The session token of a temporary key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SessionToken { get; init; }

    /// <summary>True to put the bucket into the host name. Without it, that stays as it is; at first it is in the path.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? VirtualHost { get; init; }

    /// <summary>True to accept the charges of Requester Pays buckets. Without it, that stays as it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? RequesterPays { get; init; }

    /// <summary>The proxy through which the nodes reach it. Without it, that stays as it is; at first there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProxyChange? Proxy { get; init; }

    /// <summary>The test lists this bucket. Without it, the test lists the buckets.</summary>
    public string? Bucket { get; init; }

    /// <summary>True to store it untested.</summary>
    public bool SkipTest { get; init; }

    /// <summary>Who may replicate to it, in place of those before. Without it they stay; at first nobody may.</summary>
    public IReadOnlyList<Allowance>? Allow { get; init; }

    /// <summary>
    /// True if rules may send deletions for ever there. Without it, that stays as it is; at first they may not.
    /// </summary>
    public bool? Deletes { get; init; }

    /// <summary>The most that replication sends there; 0 for no limit. Without it, the limit stays.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>Without the secret, for whoever logs it.</summary>
    public override string ToString() => $"remote {Name}";
}

/// <summary>The HTTP proxy of a remote.</summary>
/// <param name="Address">Scheme, host and port, or <c>none</c> to connect directly.</param>
/// <param name="Credentials"><c>USER:PASSWORD</c>, for Basic authentication.</param>
/// <param name="Ca">The CA of a proxy with HTTPS, in PEM. The default is the authorities of the system.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ProxyChange(string? Address = null, string? Credentials = null, string? Ca = null)
{
    /// <summary>Without the credentials, for whoever logs it.</summary>
    public override string ToString() => "proxy";
}

/// <summary>Lets the buckets of an account replicate to some buckets of another store.</summary>
/// <param name="Account">Id of an account here.</param>
/// <param name="Pattern">Names of buckets there; <c>*</c> stands for any text.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Allowance(string? Account = null, string? Pattern = null);

/// <summary>Names another store, or an issued key.</summary>
public sealed record RemoteName(string? Name = null);

/// <summary>All other stores, and all keys that were issued for replication.</summary>
public sealed record RemoteList(IReadOnlyList<KnownRemote> Remotes, IReadOnlyList<AcceptedKey> Accepted);

/// <summary>Another store, without its secret.</summary>
/// <param name="OwnCa">False if the authorities of the system count.</param>
/// <param name="Allow">Who may replicate to it.</param>
/// <param name="Deletes">True if rules may send deletions for ever there.</param>
/// <param name="BytesPerSecond">The most that replication sends there; 0 for no limit.</param>
public sealed record KnownRemote(
    string Name, string Address, string Region, string KeyId, bool OwnCa,
    IReadOnlyList<Allowance> Allow, bool Deletes, long BytesPerSecond)
{
    /// <summary>True if its key is temporary.</summary>
    public bool HasSessionToken { get; init; }

    /// <summary>True if requests name the bucket in the host name.</summary>
    public bool VirtualHost { get; init; }

    /// <summary>True if requests accept the charges of Requester Pays buckets.</summary>
    public bool RequesterPays { get; init; }

    /// <summary>The address of its proxy; null if the nodes connect directly.</summary>
    public string? Proxy { get; init; }

    /// <summary>True if the nodes authenticate to the proxy.</summary>
    public bool HasProxyCredentials { get; init; }
}
