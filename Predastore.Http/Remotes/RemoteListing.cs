using System.Globalization;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>Where the next page begins, as the store has said it.</summary>
/// <param name="Key">The key marker, or the continuation token.</param>
/// <param name="Version">The version marker; null for none.</param>
internal sealed record PageMarkers(string Key, string? Version);

/// <summary>
/// A page of ListObjectVersions or ListObjectsV2. The reader is strict, because a walk removes the versions that a page lacks.
/// </summary>
/// <param name="Versions">By key, and within a key newest first.</param>
/// <param name="Next">Null on the last page.</param>
internal sealed record RemoteListing(IReadOnlyList<ListedVersion> Versions, PageMarkers? Next)
{
    public const string OfVersions = "ListVersionsResult", OfObjects = "ListBucketResult";

    private const int IdBytesMax = 1024, WordBytesMax = 128, MarkerBytesMax = 8 << 10;

    /// <summary>True if the store sent the keys in another order.</summary>
    public bool WasUnsorted { get; private init; }

    /// <summary>True if <see cref="Next"/> is a marker of ListObjects, and no continuation token.</summary>
    public bool IsByMarker { get; private init; }

    /// <param name="root">The document.</param>
    /// <param name="prefix">That was asked for.</param>
    /// <param name="allowsMarker">True if a page of the first version of ListObjects is welcome too.</param>
    /// <exception cref="InvalidDataException">It is no sound page. The message says why.</exception>
    public static RemoteListing Read(XmlNode? root, string prefix, bool allowsMarker = false)
    {
        if (root?.Name is not (OfVersions or OfObjects))
            throw new InvalidDataException("it is no listing of S3, or not a whole one");
        bool isEncoded = IsEncoded(root);
        var entries = new List<KeyHistories.Entry>(root.Children.Count);
        foreach (XmlNode entry in root.Children.Where(child => child.Name is "Version" or "DeleteMarker" or "Contents"))
        {
            ListedVersion version = EntryOf(entry, KeyOf(entry.TextOf("Key") ?? "", isEncoded));
            Require(version.Key.StartsWith(prefix, StringComparison.Ordinal), version.Key, "lacks the prefix that was asked for");
            entries.Add(new(version, entry.TextOf("IsLatest") == "true"));
        }

        List<ListedVersion> versions = KeyHistories.Sort(entries, out bool wasUnsorted);
        if (root["CommonPrefixes"] is { Children.Count: > 0 })
            throw new InvalidDataException("it has folders in place of their keys");
        if (root.TextOf("IsTruncated") is not (("true" or "false") and var truncated))
            throw new InvalidDataException("it does not say whether more follows");
        if (truncated == "false")
            return new RemoteListing(versions, null) { WasUnsorted = wasUnsorted };
        string token = root.TextOf("NextContinuationToken") ?? "";
        bool isByMarker = allowsMarker && root.Name == OfObjects && token.Length == 0;
        string marker = root.Name == OfVersions ? MarkerOf("NextKeyMarker") ?? ""
            : isByMarker ? MarkerOf("NextMarker") ?? entries.LastOrDefault().Version?.Key ?? ""
            : token;
        string? id = root.TextOf("NextVersionIdMarker") is { Length: > 0 } text ? text : null;
        return marker.Length is > 0 and <= MarkerBytesMax && id is not { Length: > MarkerBytesMax }
            ? new RemoteListing(versions, new PageMarkers(marker, id)) { WasUnsorted = wasUnsorted, IsByMarker = isByMarker }
            : throw new InvalidDataException("it says that more follows, and not where");

        // Older versions of Ceph encode the keys, and not the marker.
        string? MarkerOf(string name) => root.TextOf(name) is not { Length: > 0 } sent ? null
            : sent == versions.LastOrDefault()?.Key ? sent
            : KeyOf(sent, isEncoded);
    }

    /// <summary>The keys and common prefixes of a listing with a delimiter.</summary>
    /// <exception cref="InvalidDataException">One is no UTF-8.</exception>
    public static List<string> NamesOf(XmlNode root) =>
    [
        .. root.Children.Select(child => child.TextOf(child.Name == "CommonPrefixes" ? "Prefix" : "Key")).OfType<string>()
            .Select(name => KeyOf(name, IsEncoded(root))),
    ];

    /// <summary>True for a text that headers and documents can carry back to clients.</summary>
    public static bool IsPlain(string text, int bytesMax)
        => text.Length <= bytesMax && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>False if no version here could have this id or ETag.</summary>
    public static bool HasPlainNames(ListedVersion version)
        => IsPlain(version.Id, IdBytesMax) && IsPlain(version.Etag, WordBytesMax) && IsPlain(version.StorageClass, WordBytesMax);

    private static bool IsEncoded(XmlNode root) => root.TextOf("EncodingType") == "url";

    private static ListedVersion EntryOf(XmlNode entry, string key)
    {
        Require(Encoding.UTF8.GetByteCount(key) is > 0 and <= ResourceName.KeyBytesMax, key, "has not 1 to 1,024 bytes");
        Require(HttpDate.TryParseIso(entry.TextOf("LastModified"), out long modifiedMs), key, "has no time");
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

        Require(HasPlainNames(version), key, "has an id, ETag or storage class that is too long, or no ASCII");
        return version;
    }

    // AWS and MinIO write a space as a plus. A store that does not know encoding-type sends keys as they are.
    private static string KeyOf(string text, bool isEncoded)
    {
        string key = text;
        Require(!isEncoded || PercentCoding.TryDecode(text, plusIsSpace: true, out key), text, "is no UTF-8");
        Require(!key.Any(char.IsSurrogate) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) == key, text, "is no UTF-8");
        return key;
    }

    private static void Require(bool holds, string key, string fault)
    {
        if (!holds)
            throw new InvalidDataException($"the key '{RemoteResponse.Quote(key)}' {fault}");
    }
}
