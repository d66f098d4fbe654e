using System.Globalization;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>The start of the next page, as the store reported it.</summary>
/// <param name="Key">The key marker, or the continuation token.</param>
/// <param name="Version">The version marker; null for none.</param>
internal sealed record PageMarkers(string Key, string? Version);

/// <summary>
/// A parsed page of ListObjectVersions or ListObjectsV2. Parsing is strict, because a migration removes the versions that a page
/// lacks.
/// </summary>
/// <param name="Versions">Sorted by key, and within a key newest first.</param>
/// <param name="Next">Null on the last page.</param>
internal sealed record RemoteListing(IReadOnlyList<ListedVersion> Versions, PageMarkers? Next)
{
    public const string OfVersions = "ListVersionsResult", OfObjects = "ListBucketResult";

    private const int MarkerBytesMax = 8 << 10;

    /// <summary>True if the store returned the keys unsorted.</summary>
    public bool WasUnsorted { get; private init; }

    /// <summary>True if <see cref="Next"/> is a ListObjects (V1) marker rather than a continuation token.</summary>
    public bool IsByMarker { get; private init; }

    /// <param name="root">The document.</param>
    /// <param name="prefix">The requested prefix.</param>
    /// <param name="allowsMarker">True to accept a page of ListObjects (V1) too.</param>
    /// <exception cref="InvalidDataException">The page is invalid. The message says why.</exception>
    public static RemoteListing Read(XmlNode? root, string prefix, bool allowsMarker = false)
    {
        if (root?.Name is not (OfVersions or OfObjects))
            throw new InvalidDataException("it is not a complete S3 listing");
        bool isEncoded = IsEncoded(root);
        var entries = new List<KeyHistories.Entry>(root.Children.Count);
        foreach (XmlNode entry in root.Children.Where(child => child.Name is "Version" or "DeleteMarker" or "Contents"))
        {
            ListedVersion version = EntryOf(entry, KeyOf(entry.TextOf("Key") ?? "", isEncoded));
            Require(version.Key.StartsWith(prefix, StringComparison.Ordinal), version.Key, "lacks the requested prefix");
            entries.Add(new(version, entry.TextOf("IsLatest") == "true"));
        }

        List<ListedVersion> versions = KeyHistories.Sort(entries, out bool wasUnsorted);
        if (root["CommonPrefixes"] is { Children.Count: > 0 })
            throw new InvalidDataException("it has common prefixes instead of keys");
        if (root.TextOf("IsTruncated") is not (("true" or "false") and var truncated))
            throw new InvalidDataException("it has no valid IsTruncated element");
        if (truncated == "false")
            return new RemoteListing(versions, null) { WasUnsorted = wasUnsorted };
        string token = root.TextOf("NextContinuationToken") ?? "";
        bool isByMarker = allowsMarker && root.Name == OfObjects && token.Length == 0;
        string marker = root.Name switch
        {
            OfVersions => MarkerOf("NextKeyMarker") ?? "",
            _ when isByMarker => MarkerOf("NextMarker") ?? entries.LastOrDefault().Version?.Key ?? "",
            _ => token,
        };
        string? id = root.TextOf("NextVersionIdMarker") is { Length: > 0 } text ? text : null;
        return marker.Length is > 0 and <= MarkerBytesMax && id is not { Length: > MarkerBytesMax }
            ? new RemoteListing(versions, new PageMarkers(marker, id)) { WasUnsorted = wasUnsorted, IsByMarker = isByMarker }
            : throw new InvalidDataException("it is truncated, but has no valid marker for the next page");

        // Older versions of Ceph encode the keys, but not the marker.
        string? MarkerOf(string name) => root.TextOf(name) switch
        {
            null or "" => null,
            var sent when sent == versions.LastOrDefault()?.Key => sent,
            var sent => KeyOf(sent, isEncoded),
        };
    }

    /// <summary>The keys and common prefixes of a listing with a delimiter.</summary>
    /// <exception cref="InvalidDataException">A name is not valid UTF-8.</exception>
    public static List<string> NamesOf(XmlNode root) =>
    [
        .. root.Children.Select(child => child.TextOf(child.Name == "CommonPrefixes" ? "Prefix" : "Key")).OfType<string>()
            .Select(name => KeyOf(name, IsEncoded(root))),
    ];

    private static bool IsEncoded(XmlNode root) => root.TextOf("EncodingType") == "url";

    private static ListedVersion EntryOf(XmlNode entry, string key)
    {
        Require(Encoding.UTF8.GetByteCount(key) is > 0 and <= ResourceName.KeyBytesMax, key, "is not 1 to 1,024 bytes long");
        Require(HttpDate.TryParseIso(entry.TextOf("LastModified"), out long modifiedMs), key, "has no valid LastModified");
        var version = new ListedVersion
        {
            Key = key,
            Id = entry.TextOf("VersionId") is { Length: > 0 } id ? id : VersionId.Null,
            DeleteMarker = entry.Name == "DeleteMarker",
            ModifiedMs = Math.Max(0, modifiedMs),
        };
        if (!version.DeleteMarker)
        {
            bool hasSize = long.TryParse(entry.TextOf("Size"), NumberStyles.None, CultureInfo.InvariantCulture, out long size);
            Require(hasSize, key, "has no size");
            (version.Size, version.Etag) = ((ulong)size, ETags.Bare(entry.TextOf("ETag") ?? ""));
            version.StorageClass = entry.TextOf("StorageClass") is { } name and not "STANDARD" ? name : "";
        }

        string? defect = VersionRules.DefectOf(version);
        Require(defect is null, key, defect!);
        return version;
    }

    // AWS and MinIO encode a space as a plus. A store that ignores encoding-type sends keys unencoded.
    private static string KeyOf(string text, bool isEncoded)
    {
        string key = text;
        Require(!isEncoded || PercentCoding.TryDecode(text, plusIsSpace: true, out key), text, "is not valid UTF-8");
        Require(!key.Any(char.IsSurrogate) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) == key, text,
            "is not valid UTF-8");
        return key;
    }

    private static void Require(bool condition, string key, string problem)
    {
        if (!condition)
            throw new InvalidDataException($"the key '{RemoteResponse.Quote(key)}' {problem}");
    }
}
