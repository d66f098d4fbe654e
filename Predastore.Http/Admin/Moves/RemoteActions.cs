using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Moves;

/// <summary>The other S3 stores that the cluster may read.</summary>
public static class RemoteActions
{
    public static readonly AdminContract<RemoteChange, RemoteList> Set = new(
        "remote/set", AdminEffect.Converges, MoveJson.Default.RemoteChange, MoveJson.Default.RemoteList,
        "Enter another S3 store, or change its address or key. The node tests it first.");

    public static readonly AdminContract<NoArguments, RemoteList> List = new(
        "remote/list", AdminEffect.Reads, MoveJson.Default.NoArguments, MoveJson.Default.RemoteList,
        "Show the other stores.");

    public static readonly AdminContract<RemoteName, RemoteList> Remove = new(
        "remote/remove", AdminEffect.Changes, MoveJson.Default.RemoteName, MoveJson.Default.RemoteList,
        "Forget another store and its key. No move may need it.");
}

/// <summary>Another store. It replaces all that was entered under this name.</summary>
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

    /// <summary>The test lists this bucket. Without it, the test lists the buckets.</summary>
    public string? Bucket { get; init; }

    /// <summary>True to store it untested.</summary>
    public bool SkipTest { get; init; }

    /// <summary>Without the secret, for whoever logs it.</summary>
    public override string ToString() => $"remote {Name}";
}

/// <summary>Names another store.</summary>
public sealed record RemoteName(string? Name = null);

/// <summary>All other stores.</summary>
public sealed record RemoteList(IReadOnlyList<KnownRemote> Remotes);

/// <summary>Another store, without its secret.</summary>
/// <param name="OwnCa">False if the authorities of the system count.</param>
public sealed record KnownRemote(string Name, string Address, string Region, string KeyId, bool OwnCa);
