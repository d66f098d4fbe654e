using System.Text;
using System.Text.RegularExpressions;
using Predastore.Actors.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Remotes;

/// <summary>
/// The buckets of another store with their settings, and the users of a MinIO. Throws <see cref="RemoteStoreException"/>.
/// </summary>
internal sealed partial class RemoteBuckets(RemoteConnection line)
{
    private const int ListBytesMax = 32 << 20, PagesMax = 100, ExportBytesMax = 64 << 20;

    private static readonly (string Name, string Root, string Element)[] States =
        [("versioning", "VersioningConfiguration", "Status"), ("object-lock", "ObjectLockConfiguration", "ObjectLockEnabled")];

    // They mean the same in every store.
    private static readonly string[] Taken = ["tagging", "lifecycle", "cors", "encryption"];

    // They name accounts, keys, buckets or servers of the other store.
    private static readonly string[] Named =
        ["policy", "acl", "website", "logging", "notification", "replication", "publicAccessBlock", "ownershipControls"];

    /// <summary>The names, and when each bucket was made.</summary>
    public async Task<SortedDictionary<string, long>> ListAsync(CancellationToken cancel)
    {
        var buckets = new SortedDictionary<string, long>(StringComparer.Ordinal);
        string? token = null;
        for (int page = 0; page < PagesMax; page++)
        {
            RemoteCall call = new RemoteCall("/") { BytesMax = ListBytesMax }.With("continuation-token", token);
            RemoteResponse answer = await line.SendAsync(call, cancel);
            if (answer is not { IsOk: true, Document: { Name: "ListAllMyBucketsResult" } root })
                throw line.Refusal(answer, "list the buckets");
            foreach (XmlNode bucket in root["Buckets"]?.All("Bucket") ?? [])
                buckets[bucket.TextOf("Name") ?? ""] = HttpDate.TryParseIso(bucket.TextOf("CreationDate"), out long ms) ? ms : 0;
            if ((token = root.TextOf("ContinuationToken")) is null or "")
                return buckets;
        }

        throw line.Unusable("sends a list of buckets that has no end. Name the buckets with --bucket");
    }

    /// <summary>Versioning and object lock. A move must know them, so a refusal is a fault.</summary>
    public async Task<Dictionary<string, string>> StateAsync(string bucket, CancellationToken cancel)
    {
        Dictionary<string, string> settings = [];
        foreach ((string name, string root, string element) in States)
        {
            RemoteResponse answer = await line.SendAsync(RemoteCall.Of(bucket).With(name), cancel);
            if (IsAbsent(answer))
                continue;
            if (!answer.IsOk || answer.Document?.Name != root)
                throw line.Refusal(answer, $"read the setting {name} of the bucket {bucket}");
            if (answer.Document.TextOf(element) is "Enabled" or "Suspended")
                settings[name] = WithRoot(Encoding.UTF8.GetString(answer.Body!), root);
        }

        return settings;
    }

    /// <summary>The other settings, as S3's API gives them.</summary>
    /// <param name="bucket">Its name.</param>
    /// <param name="lose">Gets a sentence for each that does not carry over.</param>
    /// <param name="cancel">Ends the call.</param>
    public async Task<ImportedBucket> SettingsAsync(string bucket, Action<string> lose, CancellationToken cancel)
    {
        string[] names = [.. Taken, .. Named];
        RemoteResponse[] answers = await Task.WhenAll(
            names.Select(name => line.SendAsync(RemoteCall.Of(bucket).With(name), cancel)));
        Dictionary<string, string> settings = [];
        foreach ((string name, RemoteResponse answer) in names.Zip(answers))
        {
            // Garage sends no error document for a setting that a bucket lacks.
            if (IsAbsent(answer) || answer is { Status: 404, Code: "" })
                continue;
            if (answer.Status is 408 or 429 or >= 500)
                throw line.Refusal(answer, $"read the setting {name} of the bucket {bucket}");
            if (!answer.IsOk || answer.Body is null
                || (answer.Document is null && Taken.Contains(name) && answer.Body.Length > 0))
                lose($"Its setting {name} cannot be read: {answer.Words}. If it has one, set it again here.");
            else if (IsEmpty(name, answer))
                continue;
            else if (name == ReplicationDocument.Name)
                lose($"Its setting {name}: {ReplicationDocument.StaysBehind}");
            else if (Named.Contains(name))
                lose($"Its setting {name} names things of the old store, so it stays behind. Set it again here.");
            else if (TextOf(name, Encoding.UTF8.GetString(answer.Body), lose) is { } text)
                settings[name] = text;
        }

        return new ImportedBucket { Name = bucket, Settings = settings };
    }

    /// <summary>
    /// In another store the paths of MinIO's admin API are objects of a bucket "minio". Its owner could send any users.
    /// </summary>
    public async Task<bool> IsMinioAsync(string? bucket, CancellationToken cancel)
    {
        RemoteCall call = bucket is null ? new RemoteCall("/") : RemoteCall.Of(bucket, Guid.NewGuid().ToString());
        return (await line.SendAsync(call with { IsHead = true }, cancel)).IsOfMinio;
    }

    /// <summary>What <c>mc admin cluster iam export</c> gets.</summary>
    /// <exception cref="MinioArchiveException">MinIO refuses it, or it cannot be read.</exception>
    public Task<MinioImport> UsersOfMinioAsync(string? root, CancellationToken cancel)
        => ExportAsync(ArchiveKind.Iam, new RemoteCall("/minio/admin/v3/export-iam"), "admin:ExportIAM", root, cancel);

    /// <summary>What <c>mc admin cluster bucket export</c> gets for one bucket.</summary>
    /// <exception cref="MinioArchiveException">MinIO refuses it, or it cannot be read.</exception>
    public Task<MinioImport> SettingsOfMinioAsync(string bucket, CancellationToken cancel) => ExportAsync(
        ArchiveKind.Buckets, new RemoteCall("/minio/admin/v3/export-bucket-metadata").With("bucket", bucket),
        "admin:ExportBucketMetadata", null, cancel);

    // A store that does not know a setting may list the bucket instead.
    private static bool IsAbsent(RemoteResponse answer) => answer.IsUnsupported || answer.Status == 204
        || answer is { Status: 404, Code: not ("" or "NoSuchBucket") } || answer.Document?.Name == RemoteListing.OfObjects;

    private static bool IsEmpty(string name, RemoteResponse answer)
    {
        if (name != "acl")
            return answer.Body is [] || answer.Document is { Children: [] };

        // Every bucket has an ACL that names its owner.
        XmlNode?[] grantees = [.. answer.Document?["AccessControlList"]?.All("Grant").Select(grant => grant["Grantee"]) ?? []];
        return grantees.All(one => one?["URI"] is null) && grantees.DistinctBy(one => one?.TextOf("ID")).Count() <= 1;
    }

    // The import checks the children, and knows only S3's name of the root.
    private static string WithRoot(string text, string root)
    {
        text = text.TrimStart('\uFEFF');
        Match first = FirstTag().Match(text);
        int end = text.LastIndexOf("</", StringComparison.Ordinal);
        return !first.Success || first.Groups[1].Value == root || end < 0
            ? text
            : $"{text[..first.Index]}<{root}{text[(first.Index + first.Length)..end]}</{root}>";
    }

    [GeneratedRegex(@"<([A-Za-z_][\w.:-]*)")]
    private static partial Regex FirstTag();

    private static string? TextOf(string name, string text, Action<string> lose)
    {
        try
        {
            text = WithRoot(text, BucketSettings.Find(name)!.Shape!.Name);
            return name == "lifecycle" ? MinioLifecycle.Convert(text, loss => lose(loss.TrimEnd('.') + ".")) : text;
        }
        catch (System.Xml.XmlException)
        {
            lose($"Its setting {name} is no XML. Set it again here.");
            return null;
        }
    }

    private async Task<MinioImport> ExportAsync(
        ArchiveKind kind, RemoteCall call, string right, string? root, CancellationToken cancel)
    {
        RemoteResponse answer = await line.SendAsync(call with { BytesMax = ExportBytesMax }, cancel);
        if (answer is { IsOk: true, Body: { } archive })
            return MinioImport.Read(kind, archive, root, line.Time.GetUtcNow());
        throw new MinioArchiveException(answer.IsOk
            ? $"The export of MinIO has more than {ExportBytesMax:N0} bytes. Use 's3d admin import minio'."
            : $"MinIO answers the export with {answer.Words}. The key needs the right {right}.");
    }
}
