using System.Globalization;
using Predastore.Http.Protocol;

namespace Predastore.Host.Client.Buckets;

/// <summary>The usage of one folder of a bucket. The metadata has only totals, so this comes from listing all versions.</summary>
internal sealed class PrefixUsage(string prefix)
{
    /// <summary>Further folders count only in the total.</summary>
    public const int RowsMax = 10_000;

    public string Prefix => prefix;

    public long CurrentObjects { get; private set; }

    public long CurrentBytes { get; private set; }

    public long NoncurrentVersions { get; private set; }

    public long NoncurrentBytes { get; private set; }

    public long DeleteMarkers { get; private set; }

    /// <summary>The total of <paramref name="start"/>, followed by a row for each of the first folders in it.</summary>
    public static async Task<List<PrefixUsage>> ScanAsync(S3Session session, string bucket, string start)
    {
        List<PrefixUsage> rows = [new(start)];
        Dictionary<string, PrefixUsage> folders = [];
        await foreach (XmlNode entry in EntriesAsync(session, BucketClient.Checked(bucket), start))
        {
            rows[0].Add(entry);
            string key = Uri.UnescapeDataString(entry.TextOf("Key") ?? "");
            string folder = key[..(key.IndexOf('/', Math.Min(start.Length, key.Length)) + 1)];
            if (folder.Length > 0 && rows.Count < RowsMax && !folders.ContainsKey(folder))
                rows.Add(folders[folder] = new PrefixUsage(folder));
            folders.GetValueOrDefault(folder)?.Add(entry);
        }

        return rows;
    }

    private static async IAsyncEnumerable<XmlNode> EntriesAsync(S3Session session, string bucket, string start)
    {
        for ((string key, string version) = ("", ""); ;)
        {
            string query = $"encoding-type=url{Parameter("key-marker", key)}{Parameter("prefix", start)}"
                + $"{Parameter("version-id-marker", version)}&versions=";
            XmlNode page = (await session.SendAsync(HttpMethod.Get, $"{bucket}?{query}"))
                .Require($"list the versions of bucket {bucket}").Document("ListVersionsResult");
            foreach (XmlNode entry in page.Children.Where(child => child.Name is "Version" or "DeleteMarker"))
                yield return entry;
            if (page.TextOf("IsTruncated") != "true")
                yield break;
            key = Uri.UnescapeDataString(
                page.TextOf("NextKeyMarker") ?? throw new InvalidDataException("a listing has no marker"));
            version = page.TextOf("NextVersionIdMarker") ?? "";
        }

        static string Parameter(string name, string value) => value.Length == 0 ? "" : $"&{name}={Uri.EscapeDataString(value)}";
    }

    private void Add(XmlNode entry)
    {
        long size = long.Parse(entry.TextOf("Size") ?? "0", CultureInfo.InvariantCulture);
        if (entry.Name == "DeleteMarker")
            DeleteMarkers++;
        else if (entry.TextOf("IsLatest") == "true")
            (CurrentObjects, CurrentBytes) = (CurrentObjects + 1, CurrentBytes + size);
        else
            (NoncurrentVersions, NoncurrentBytes) = (NoncurrentVersions + 1, NoncurrentBytes + size);
    }
}
