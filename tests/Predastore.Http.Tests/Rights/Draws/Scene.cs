using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>
/// A bucket with object lock and two tagged objects, which the owner makes anew after each request that changed something.
/// </summary>
internal sealed class Scene(WireDoor door, DrawnPolicies draw)
{
    /// <summary>Names of what can change, besides the keys of objects.</summary>
    public const string OfBucket = "the bucket", OfUploads = "the uploads", OfNewBucket = "a new bucket",
    OfIdentities = "the identities";

    private int _made;

    public string Bucket => $"draw-{_made:D6}";

    /// <summary>A name that no bucket has yet.</summary>
    public string NewBucket => $"draw-n{_made:D5}";

    /// <summary>Value of the bucket's tag.</summary>
    public string Class { get; private set; } = "";

    /// <summary>True if the bucket's access control list lets everybody list and write.</summary>
    public bool IsPublic { get; private set; }

    /// <summary>True if the owner has done more since he made the bucket.</summary>
    public bool IsPrepared { get; private set; }

    public string? Policy { get; private set; }

    public IReadOnlyList<StoredObject> Objects { get; private set; } = [];

    public static string Tagging(string value) => $"<Tagging><TagSet>{Tag(value)}</TagSet></Tagging>";

    public static string Tag(string value) => $"<Tag><Key>class</Key><Value>{value}</Value></Tag>";

    public async Task MakeAsync(params string[] folders)
    {
        _made++;
        (Policy, Class, IsPublic) = (null, draw.Of("open", "secret"), draw.Sometimes(15));
        await AsOwnerAsync(
            Call("PUT", "", "", $"<CreateBucketConfiguration><Tags>{Tag(Class)}</Tags></CreateBucketConfiguration>",
            ("x-amz-bucket-object-lock-enabled", "true"), ("x-amz-acl", IsPublic ? "public-read-write" : "private")));
        var objects = new List<StoredObject>();
        foreach (string folder in folders)
        {
            string key = $"{folder}/old", value = draw.Of("open", "secret");
            RawAnswer put = await AsOwnerAsync(
                Call("PUT", key, "", "x", ("x-amz-tagging", $"class={value}"), ("x-amz-object-lock-legal-hold", "OFF")));
            objects.Add(new StoredObject(key, value, put.Headers["x-amz-version-id"], put.Headers["ETag"]));
        }

        (Objects, IsPrepared) = (objects, false);
    }

    /// <summary>A call on the bucket, or on an object in it.</summary>
    public S3Call Call(string method, string key, string query, string body = "", params (string, string)[] headers)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        return door.Call(method, key.Length == 0 ? $"/{Bucket}" : $"/{Bucket}/{key}", bytes) with
        {
            Query = query.Split('&', StringSplitOptions.RemoveEmptyEntries),
            Headers = body.Length == 0
                ? headers
                : [.. headers, ("x-amz-checksum-sha256", Convert.ToBase64String(SHA256.HashData(bytes)))],
        };
    }

    /// <summary>Does what must succeed. It removes the bucket's policy first, because that could deny it.</summary>
    public async Task<RawAnswer> AsOwnerAsync(S3Call call)
    {
        await SetPolicyAsync(null);
        IsPrepared = true;
        return await DoneAsync(call);
    }

    public async Task SetPolicyAsync(string? policy)
    {
        if (policy != Policy)
            await DoneAsync(Call(policy is null ? "DELETE" : "PUT", "", "policy", policy ?? ""));
        Policy = policy;
    }

    /// <summary>The rows of the store, read past the server, by the name of what they describe.</summary>
    public async Task<Dictionary<string, string>> ReadAsync(bool withIdentities)
    {
        var rows = new Dictionary<string, string>();
        Add(OfBucket, (await AskAsync(new Query { GetBucket = new GetBucket { Name = Bucket } })).Bucket);
        Add(OfNewBucket, (await AskAsync(new Query { GetBucket = new GetBucket { Name = NewBucket } })).Bucket);
        foreach (ListEntry entry in (await AskAsync(
            new Query { ListVersions = new() { Bucket = Bucket, AllVersions = true, Limit = 100 } })).Entries)
            Add(entry.Version.Key, entry.Version);
        foreach (ListEntry entry in (await AskAsync(new Query { ListUploads = new() { Bucket = Bucket, Limit = 100 } })).Entries)
        {
            Add(OfUploads, entry.Upload);
            var parts = new ListParts { Bucket = Bucket, Key = entry.Upload.Key, UploadId = entry.Upload.UploadId, Limit = 100 };
            foreach (Part part in (await AskAsync(new Query { ListParts = parts })).Parts)
                Add(OfUploads, part.Row);
        }

        foreach (IdentityType kind in withIdentities
            ? [IdentityType.IdentityUser, IdentityType.IdentityKey]
            : Array.Empty<IdentityType>())
        {
            var all = new ListIdentities { Account = WireDoor.Main.Account.Id, Kind = kind, Limit = 1000 };
            foreach (IdentityRow row in (await AskAsync(new Query { ListIdentities = all })).Identities)
            {
                // The server notes the use of a key whenever it likes.
                (row.UsedMs, row.Changed) = (0, 0);
                Add(OfIdentities, row);
            }
        }

        return rows;

        void Add(string name, IMessage? row)
            => rows[name] = rows.GetValueOrDefault(name) + (row is null ? "" : Convert.ToBase64String(row.ToByteArray()));
    }

    private Task<QueryResult> AskAsync(Query query) => door.Store.QueryAsync(query, CancellationToken.None);

    private static Task<RawAnswer> DoneAsync(S3Call call) => call.DoneAsync();
}

/// <param name="Class">Value of its tag.</param>
internal sealed record StoredObject(string Key, string Class, string VersionId, string ETag);
