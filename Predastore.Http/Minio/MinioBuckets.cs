using System.Text;
using System.Text.Json;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Minio;

/// <summary>Buckets of MinIO with their settings. Which of them this store has is for the cluster to say.</summary>
internal static class MinioBuckets
{
    /// <summary>Files with a document of S3, and its sub-resource and root.</summary>
    public static readonly IReadOnlyDictionary<string, (string Setting, string Root)> Documents = BucketSettings.All
        .Where(setting => setting.MinioFile is not null)
        .Select(setting => (File: setting.MinioFile!, (setting.Subresource, setting.Shape!.Name)))
        .Append((File: "bucket-targets.json", (BucketImport.ReplicationTargets, "BucketTargets")))
        .DistinctBy(document => document.File).ToDictionary();

    public static void Read(MinioImport import, string archive, IEnumerable<ArchiveFile> files)
    {
        foreach (IGrouping<string, ArchiveFile> bucket in files.GroupBy(file => file.Folder).OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            if (bucket.Key.Length == 0)
                throw new MinioArchiveException($"{archive}: {bucket.First().Path} is not in a directory, "
                    + "and the directory name is the bucket name. Pack the directory of the bucket, not its content.");
            if (bucket.GroupBy(file => file.Name).FirstOrDefault(group => group.Count() > 1) is { } twice)
                throw new MinioArchiveException($"{archive}: it has {string.Join(" and ", twice.Select(file => file.Path))} for "
                    + "one bucket. Pack only one export.");
            var settings = new Dictionary<string, string>();
            string? policy = null;
            long quota = 0;
            foreach (ArchiveFile file in bucket)
            {
                if (file.Name == "policy.json")
                    policy = PolicyOf(import, archive, bucket.Key, file, bucket.Any(other => other.Name == "versioning.xml"));
                else if (file.Name == "quota.json")
                    quota = QuotaOf(import, bucket.Key, MinioJson.Read(archive, file, MinioJson.Default.JsonElement));
                else if (DocumentOf(import, archive, bucket.Key, file) is { } text)
                    settings.Add(Documents[file.Name].Setting, text);
            }

            import.Add(new ImportedBucket
            {
                Name = bucket.Key, Settings = settings, Policy = policy, QuotaBytes = quota, IgnoresPublicAcls = true,
            });
        }
    }

    private static string? PolicyOf(MinioImport import, string archive, string bucket, ArchiveFile file, bool hasVersions)
    {
        var conversion = new MinioPolicy(bucket);
        string? text = conversion.Convert(MinioJson.Read(archive, file, MinioJson.Default.JsonElement));
        foreach (string loss in conversion.Losses.Concat(conversion.Remarks))
            import.Lose("bucket", bucket, $"Its policy: {loss}");
        if (hasVersions && conversion.LosesVersions)
        {
            import.Lose("bucket", bucket, "Its policy: anonymous requests can access only current versions in Predastore. "
                + "To publish versions, add s3:GetObjectVersion or s3:ListBucketVersions with 's3d admin bucket-policy set'");
        }

        return text;
    }

    // Null if it says nothing: MinIO writes some files for every bucket.
    private static string? DocumentOf(MinioImport import, string archive, string bucket, ArchiveFile file)
    {
        string root = Documents[file.Name].Root;
        try
        {
            string text = TextFile.Decode(file.Bytes);
            XmlNode document = XmlNode.ParseLoose(Encoding.UTF8.GetBytes(text), root);
            if (document["ExcludedPrefixes"] is not null || document.TextOf("ExcludeFolders") == "true")
                import.Lose("bucket", bucket,
                    "Some keys are excluded from versioning. In Predastore, versioning applies to all keys");
            if (file.Name == "lifecycle.xml")
                return MinioLifecycle.Convert(text, loss => import.Lose("bucket", bucket, loss));
            return document.Children.Count > 0 ? text : null;
        }
        catch (Exception error) when (error is S3Exception or TextFileException or System.Xml.XmlException)
        {
            throw new MinioArchiveException($"{archive}: {file.Path} is not the XML that MinIO writes, with {root} as its root. "
                + "Export it again, or fix the file and pack it again.");
        }
    }

    // Older versions of MinIO call the size "quota".
    private static long QuotaOf(MinioImport import, string bucket, JsonElement quota)
    {
        if (quota.ValueKind != JsonValueKind.Object)
            return 0;
        if (Number("rate") > 0 || Number("requests") > 0)
            import.Lose("bucket", bucket, "The rates in its quota: set them with 's3d admin limit bucket'");
        long bytes = Number("size") > 0 ? Number("size") : Number("quota");
        if (bytes == 0 || (quota.TryGetProperty("quotatype", out JsonElement kind) && kind.GetRawText() == "\"hard\""))
            return bytes;
        import.Lose("bucket", bucket, "Its quota: only hard quotas carry over");
        return 0;

        long Number(string name)
            => quota.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long number) ? Math.Max(0, number) : 0;
    }
}
