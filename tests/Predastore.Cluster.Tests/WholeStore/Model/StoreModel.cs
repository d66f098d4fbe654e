using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.WholeStore.Model;

/// <summary>What the store must hold and allow. It follows the manual, and uses no code of the product.</summary>
internal sealed class StoreModel
{
    private int _names;

    public List<Bucket> Buckets { get; } = [];

    public List<Upload> Uploads { get; } = [];

    public List<User> Users { get; } = [];

    /// <summary>The bytes of everything that was ever sent, by name.</summary>
    public Dictionary<string, byte[]> Bodies { get; } = [];

    /// <summary>The seconds to which rewind must be able to return.</summary>
    public List<(DateTime Time, List<Bucket> Buckets)> Moments { get; } = [];

    /// <summary>The content of the newest backup, if the store still has its master key.</summary>
    public List<Bucket>? Backup { get; set; }

    public List<string> KmsKeys { get; } = [];

    public string NewName(string kind) => $"{kind}-{++_names}";

    /// <summary>Returns the name of new bytes.</summary>
    public string Add(byte[] body)
    {
        string name = NewName("body");
        Bodies[name] = body;
        return name;
    }

    public List<Bucket> Snapshot()
        => [.. Buckets.Where(bucket => !bucket.IsMigrating || bucket.IsCopied).Select(bucket => bucket with { })];

    /// <summary>Removes a bucket from all moments so far.</summary>
    public void Forget(string bucket) => Moments.ForEach(moment => moment.Buckets.RemoveAll(one => one.Name == bucket));

    public long Bytes(IEnumerable<ObjectVersion> versions)
        => versions.Sum(one => one.Name is null ? 0L : Bodies[one.Name].Length);

    /// <summary>What counts against the quota of a bucket.</summary>
    public long UsedBytes(Bucket bucket) => bucket.Keys.Values.Sum(Bytes)
        + Uploads.Where(upload => upload.Bucket == bucket.Name)
        .Sum(upload => upload.Parts.Values.Sum(part => part.Body.LongLength));

    public bool ExceedsQuota(Bucket bucket, long growth) => growth > 0 && UsedBytes(bucket) + growth > bucket.QuotaBytes;

    public bool MayWrite(Caller caller, string bucket, string key)
        => caller == Caller.Root || Grants(caller).Any(grant => grant.Writes && grant.Covers(bucket, key));

    /// <summary>True if a caller may read a current object, or with a prefix for the key may list it.</summary>
    public bool MayRead(Caller caller, Bucket bucket, string key, bool isPublic)
        => caller == Caller.Root || Grants(caller).Any(grant => grant.Covers(bucket.Name, key))
            || (isPublic && (caller == Caller.Anonymous || Holder(caller) is { IsDenied: false }));

    /// <summary>The user for whom a key or session is valid now.</summary>
    public User? Holder(Caller caller) => Users.Find(user
        => user is { IsRemoved: false, IsEnabled: true } && (user.Key == caller || user.Sessions.Contains((caller, true))));

    public void EndSessions() => Users.ForEach(user => user.EndSessions());

    private IEnumerable<Grant> Grants(Caller caller) => Holder(caller) is { IsDenied: false } user ? user.Grants : [];
}

/// <summary>An open multipart upload.</summary>
internal sealed record Upload(string Bucket, string Key, string Id, ObjectVersion Version, string? Algorithm)
{
    public SortedDictionary<int, (byte[] Body, string Element)> Parts { get; } = [];
}

internal sealed record Grant(string Bucket, string Prefix, bool Writes)
{
    public bool Covers(string bucket, string key) => bucket == Bucket && key.StartsWith(Prefix, StringComparison.Ordinal);
}

internal sealed record User(string Name, Caller Key)
{
    public List<Grant> Grants { get; } = [];

    public List<(Caller Caller, bool IsValid)> Sessions { get; private set; } = [];

    public bool IsAdministrator { get; init; }

    public bool IsEnabled { get; set; } = true;

    /// <summary>True while a policy denies the user all S3 actions.</summary>
    public bool IsDenied { get; set; }

    /// <summary>How often its permissions were withdrawn or given back.</summary>
    public int Changes { get; set; }

    public bool IsRemoved { get; set; }

    public void EndSessions() => Sessions = [.. Sessions.Select(session => (session.Caller, false))];
}
