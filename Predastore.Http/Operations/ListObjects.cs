using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>GET bucket, versions 1 and 2 of the listing.</summary>
internal static class ListObjects
{
    public static async Task RunAsync(S3Request request)
    {
        await request.BucketAsync();
        var listing = new Listing(request);
        string marker = request.Query("marker") ?? "";
        QueryResult page = await listing.VersionsAsync(request, marker);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListBucketResult").Element("Name", request.Bucket)
                .Element("Prefix", listing.Text(listing.Prefix)).Element("Marker", listing.Text(marker))
                .Element("MaxKeys", listing.Limit);
            listing.WriteDelimiterAndEncoding(xml);
            xml.Element("IsTruncated", page.Truncated);

            // Send the marker if the last key of the page is not the place to continue from. Clients without a marker continue after that key, and a
            // page with only deleted keys has none.
            if (page.Truncated && (listing.Delimiter.Length > 0 || page.Entries.LastOrDefault()?.Version.Key != page.NextAfter))
                xml.Element("NextMarker", listing.Text(page.NextAfter));
            listing.WriteContents(xml, request, page.Entries, withOwner: true);
            listing.WritePrefixes(xml, page.Entries);
            xml.Close();
        });
    }

    public static async Task RunV2Async(S3Request request)
    {
        await request.BucketAsync();
        var listing = new Listing(request);
        string? token = request.Query("continuation-token");
        string? startAfter = request.Query("start-after");
        QueryResult page = await listing.VersionsAsync(request, token is null ? startAfter ?? "" : Listing.FromToken(token));
        bool withOwner = string.Equals(request.Query("fetch-owner"), "true", StringComparison.OrdinalIgnoreCase);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListBucketResult").Element("Name", request.Bucket)
                .Element("Prefix", listing.Text(listing.Prefix)).Element("MaxKeys", listing.Limit)
                .Element("KeyCount", page.Entries.Count);
            listing.WriteDelimiterAndEncoding(xml);
            if (request.Target.Has("continuation-token"))
                xml.Element("ContinuationToken", token ?? "");
            xml.Element("StartAfter", startAfter is null ? null : listing.Text(startAfter)).Element("IsTruncated", page.Truncated);
            if (page.Truncated)
                xml.Element("NextContinuationToken", Listing.Token(page.NextAfter));
            listing.WriteContents(xml, request, page.Entries, withOwner);
            listing.WritePrefixes(xml, page.Entries);
            xml.Close();
        });
    }
}

/// <summary>GET bucket?versions.</summary>
internal static class ListObjectVersions
{
    public static async Task RunAsync(S3Request request)
    {
        await request.BucketAsync();
        var listing = new Listing(request);
        string keyMarker = request.Query("key-marker") ?? "";
        string versionMarker = request.Query("version-id-marker") ?? "";
        if (versionMarker.Length > 0 && keyMarker.Length == 0)
            throw S3Error.InvalidArgument.With("ArgumentName", "version-id-marker", "A version-id marker cannot be specified without a key marker.");
        QueryResult page = await listing.VersionsAsync(request, keyMarker, versionMarker);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListVersionsResult").Element("Name", request.Bucket)
                .Element("Prefix", listing.Text(listing.Prefix)).Element("KeyMarker", listing.Text(keyMarker))
                .Element("VersionIdMarker", versionMarker).Element("MaxKeys", listing.Limit);
            listing.WriteDelimiterAndEncoding(xml);
            xml.Element("IsTruncated", page.Truncated);
            if (page.Truncated)
                xml.Element("NextKeyMarker", listing.Text(page.NextAfter)).Element("NextVersionIdMarker", page.NextAfterVersion);
            foreach (ListEntry entry in page.Entries.Where(entry => entry.CommonPrefix.Length == 0))
                Write(xml, request, listing, entry);
            listing.WritePrefixes(xml, page.Entries);
            xml.Close();
        });
    }

    private static void Write(S3XmlWriter xml, S3Request request, Listing listing, ListEntry entry)
    {
        VersionRow version = entry.Version;
        xml.Open(version.DeleteMarker ? "DeleteMarker" : "Version").Element("Key", listing.Text(version.Key))
            .Element("VersionId", VersionId.Format(version)).Element("IsLatest", entry.IsLatest)
            .Element("LastModified", Listing.TimeOf(version));
        if (!version.DeleteMarker)
        {
            xml.Element("ETag", ETags.Quote(version.Etag));
            Listing.WriteChecksumKind(xml, version);
            xml.Element("Size", (long)version.Size).Element("StorageClass", Listing.StorageClass(version.Attributes));
        }

        Owners.Write(xml, "Owner", request, version.Owner);
        ListedMetadata.Write(xml, request, version, VersionId.Format(version));
        xml.Close();
    }
}
