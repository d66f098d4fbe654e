using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Settings;

namespace Predastore.Http.Migration;

/// <summary>
/// Reads the bucket settings of a migration source, and the users of a MinIO. Members throw <see cref="RemoteStoreException"/>.
/// </summary>
internal sealed partial class SourceSettings(RemoteConnection connection)
{
    private const int ExportBytesMax = 64 << 20;

    private static readonly (string Name, string Root, string Element)[] VersioningAndLock =
        [("versioning", "VersioningConfiguration", "Status"), ("object-lock", "ObjectLockConfiguration", "ObjectLockEnabled")];

    // These mean the same in every store.
    private static readonly string[] PortableSettings = ["tagging", "lifecycle", "cors", "encryption"];

    // These refer to accounts, keys, buckets or servers of the source.
    private static readonly string[] StoreSpecificSettings =
        ["policy", "acl", "website", "logging", "notification", "replication", "publicAccessBlock", "ownershipControls"];

    /// <summary>Reads versioning and Object Lock. A migration cannot do without them, so a refusal is an error.</summary>
    public async Task<Dictionary<string, string>> VersioningAndLockAsync(string bucket, CancellationToken cancel)
    {
        Dictionary<string, string> settings = [];
        foreach ((string name, string root, string element) in VersioningAndLock)
        {
            RemoteResponse response = await connection.SendAsync(RemoteCall.Of(bucket).With(name), cancel);
            if (IsAbsent(response))
                continue;
            if (!response.IsOk || response.Document?.Name != root)
                throw connection.Refusal(response, $"read the setting {name} of the bucket {bucket}");
            if (response.Document.TextOf(element) is "Enabled" or "Suspended")
                settings[name] = WithRoot(Encoding.UTF8.GetString(response.Body!), root);
        }

        return settings;
    }

    /// <summary>Reads all other settings: from MinIO's export if possible, and else through the S3 API.</summary>
    public async Task<SourceBucket> SettingsAsync(string bucket, bool isMinio, CancellationToken cancel)
    {
        List<ImportResult> losses = [];
        try
        {
            if (isMinio && await ExportMinioSettingsAsync(bucket, cancel) is { Items: [ImportedBucket item] } import
                && item.Name == bucket)
            {
                var others = item.Settings.Where(one => one.Key is not ("versioning" or "object-lock")).ToDictionary();
                return new SourceBucket(item with { Settings = others }, import.Losses) { IsMinio = true };
            }
        }
        catch (MinioArchiveException error)
        {
            ReportLoss($"Its quota, if it has one, was not migrated. {error.Message}");
        }

        SourceBucket read = await ReadThroughS3Async(bucket, ReportLoss, cancel);
        return read with { Item = read.Item with { IgnoresPublicAcls = isMinio }, Losses = losses, IsMinio = isMinio };

        void ReportLoss(string reason) => losses.Add(new ImportResult("bucket", bucket, ImportOutcome.Lost, reason));
    }

    /// <summary>
    /// Check this before calling MinIO's admin API. In any other store, those paths are objects in a bucket named "minio", whose
    /// owner could supply arbitrary users.
    /// </summary>
    public async Task<bool> IsMinioAsync(string? bucket, CancellationToken cancel)
    {
        RemoteCall call = bucket is null ? new RemoteCall("/") : RemoteCall.Of(bucket, Guid.NewGuid().ToString());
        return (await connection.SendAsync(call with { IsHead = true }, cancel)).IsOfMinio;
    }

    /// <summary>The size of some buckets as MinIO has last measured it; 0 if the source does not say.</summary>
    public async Task<long> MinioBytesAsync(IReadOnlyList<string> buckets, CancellationToken cancel)
    {
        try
        {
            var call = new RemoteCall("/minio/admin/v3/accountinfo") { BytesMax = ExportBytesMax };
            if (!await IsMinioAsync(buckets[0], cancel)
                || await connection.SendAsync(call, cancel) is not { IsOk: true, Body: { } body })
                return 0;
            using JsonDocument account = JsonDocument.Parse(body);
            return account.RootElement.GetProperty("Buckets").EnumerateArray()
                .Where(bucket => buckets.Contains(bucket.GetProperty("name").GetString()))
                .Sum(bucket => bucket.GetProperty("size").GetInt64());
        }
        catch (Exception error) when (error is RemoteStoreException or JsonException or KeyNotFoundException
            or InvalidOperationException or FormatException or OverflowException)
        {
            return 0;
        }
    }

    /// <summary>The equivalent of <c>mc admin cluster iam export</c>.</summary>
    /// <exception cref="MinioArchiveException">MinIO refuses the export, or the archive cannot be read.</exception>
    public Task<MinioImport> ExportMinioUsersAsync(string? root, CancellationToken cancel)
        => ExportAsync(ArchiveKind.Iam, new RemoteCall("/minio/admin/v3/export-iam"), "admin:ExportIAM", root, cancel);

    /// <summary>The equivalent of <c>mc admin cluster bucket export</c> for one bucket.</summary>
    /// <exception cref="MinioArchiveException">MinIO refuses the export, or the archive cannot be read.</exception>
    public Task<MinioImport> ExportMinioSettingsAsync(string bucket, CancellationToken cancel) => ExportAsync(
        ArchiveKind.Buckets, new RemoteCall("/minio/admin/v3/export-bucket-metadata").With("bucket", bucket),
        "admin:ExportBucketMetadata", null, cancel);

    // A store that does not implement a setting may ignore the query string and list the bucket.
    private static bool IsAbsent(RemoteResponse response) => response.IsUnsupported || response.Status == 204
        || response is { Status: 404, Code: not ("" or "NoSuchBucket") } || response.Document?.Name == RemoteListing.OfObjects;

    private static bool IsEmpty(string name, RemoteResponse response)
    {
        if (name != "acl")
            return response.Body is [] || response.Document is { Children: [] };

        // Every bucket has an ACL that names its owner.
        XmlNode?[] grantees = [.. response.Document?["AccessControlList"]?.All("Grant").Select(grant => grant["Grantee"]) ?? []];
        return grantees.All(one => one?["URI"] is null) && grantees.DistinctBy(one => one?.TextOf("ID")).Count() <= 1;
    }

    // The import validates the child elements, but accepts only the root element name that S3 uses.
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

    private static string? Normalize(string name, string text, Action<string> reportLoss)
    {
        try
        {
            text = WithRoot(text, BucketSettings.Find(name)!.Shape!.Name);
            return name == "lifecycle" ? MinioLifecycle.Convert(text, loss => reportLoss(loss.TrimEnd('.') + ".")) : text;
        }
        catch (System.Xml.XmlException)
        {
            reportLoss($"Its setting {name} is not valid XML. Set it again on this cluster.");
            return null;
        }
    }

    private async Task<SourceBucket> ReadThroughS3Async(string bucket, Action<string> reportLoss, CancellationToken cancel)
    {
        string[] names = [.. PortableSettings, .. StoreSpecificSettings];
        RemoteResponse[] responses = await Task.WhenAll(
            names.Select(name => connection.SendAsync(RemoteCall.Of(bucket).With(name), cancel)));
        Dictionary<string, string> settings = [];
        List<string> unread = [BucketImport.QuotaName];
        string? policy = null;
        foreach ((string name, RemoteResponse response) in names.Zip(responses))
        {
            // Garage sends no error document for a setting that a bucket lacks.
            if (IsAbsent(response) || response is { Status: 404, Code: "" })
                continue;
            if (response.Status is 408 or 429 or >= 500)
                throw connection.Refusal(response, $"read the setting {name} of the bucket {bucket}");
            if (!response.IsOk || response.Body is null
                || (response.Document is null && PortableSettings.Contains(name) && response.Body.Length > 0))
            {
                unread.Add(name);
                reportLoss(
                    $"Its setting {name} cannot be read: {response.Summary}. "
                    + "If the source has this setting, set it again on this cluster.");
                continue;
            }

            if (IsEmpty(name, response))
                continue;
            policy = name == BucketSettings.Policy.Subresource ? Encoding.UTF8.GetString(response.Body) : policy;
            if (name == ReplicationDocument.Name)
                reportLoss($"Its setting {name}: {ReplicationDocument.StaysBehind}");
            else if (StoreSpecificSettings.Contains(name))
                reportLoss(
                    $"Its setting {name} refers to resources of the source and was not migrated. Set it again on this cluster.");
            else if (Normalize(name, Encoding.UTF8.GetString(response.Body), reportLoss) is { } text)
                settings[name] = text;
        }

        return new(new ImportedBucket { Name = bucket, Settings = settings }, []) { Unread = unread, ForeignPolicy = policy };
    }

    private async Task<MinioImport> ExportAsync(
        ArchiveKind kind, RemoteCall call, string permission, string? root, CancellationToken cancel)
    {
        RemoteResponse response = await connection.SendAsync(call with { BytesMax = ExportBytesMax }, cancel);
        if (response is { IsOk: true, Body: { } archive })
            return MinioImport.Read(kind, archive, root, connection.Time.GetUtcNow());
        throw new MinioArchiveException(response.IsOk
            ? $"The MinIO export is larger than {ExportBytesMax:N0} bytes. Use 's3d admin import minio'."
            : $"MinIO refused the export: {response.Summary}. The access key needs the permission {permission}.");
    }
}
