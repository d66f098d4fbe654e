using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>GET object?uploadId: the parts of an open upload.</summary>
internal static class ListParts
{
    private const uint PageMax = 1000;

    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        uint marker = Number(request, "part-number-marker", 0);
        uint limit = Math.Min(Number(request, "max-parts", PageMax), PageMax);
        var list = new Predastore.Actors.Metadata.ListParts
        {
            Bucket = request.Bucket,
            Key = request.Key,
            UploadId = Multipart.UploadId(request),
            After = marker,
            Limit = limit,
        };
        QueryResult page = await Listing.PageAsync(request, new Query { ListParts = list });
        BucketLifecycle.WriteAbort(request, bucket, page.Upload);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListPartsResult").Element("Bucket", request.Bucket).Element("Key", request.Key)
                .Element("UploadId", Multipart.Text(page.Upload.UploadId));
            Owners.Write(xml, "Initiator", request, page.Upload.Owner);
            Owners.Write(xml, "Owner", request, page.Upload.Owner);
            xml.Element("StorageClass", Listing.StorageClass(page.Upload.Attributes)).Element("PartNumberMarker", marker);

            // S3 sends 0 on a page without parts. SDKs that continue as long as there is a marker would then start again, for ever. So leave it out.
            if (page.Parts.Count > 0)
                xml.Element("NextPartNumberMarker", page.Parts[^1].Row.Number);
            xml.Element("MaxParts", limit).Element("IsTruncated", page.Truncated);
            Listing.WriteChecksumKind(xml, page.Upload);
            foreach (PartRow part in page.Parts.Select(part => part.Row))
            {
                xml.Open("Part").Element("PartNumber", part.Number).Time("LastModified", part.ModifiedMs)
                    .Element("ETag", ETags.Quote(part.Etag)).Element("Size", (long)part.Size);
                xml.PartChecksum(part.Checksum).Close();
            }

            xml.Close();
        });
    }

    private static uint Number(S3Request request, string parameter, uint absent)
        => request.Query(parameter) is not { } text ? absent
            : uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint number) ? number
            : throw S3Error.InvalidArgument.With("ArgumentName", parameter);
}

/// <summary>GET bucket?uploads.</summary>
internal static class ListMultipartUploads
{
    public static async Task RunAsync(S3Request request)
    {
        await request.BucketAsync();
        var listing = new Listing(request, "max-uploads");
        string keyMarker = request.Query("key-marker") ?? "";

        // Alone it means nothing.
        string uploadMarker = keyMarker.Length > 0 ? request.Query("upload-id-marker") ?? "" : "";
        var list = new ListUploads
        {
            Bucket = request.Bucket,
            Prefix = listing.Prefix,
            Delimiter = listing.Delimiter,
            After = keyMarker,
            AfterUpload = uploadMarker.Length > 0 ? Marker(uploadMarker) : ByteString.Empty,
            Limit = (uint)listing.Limit,
            Brief = true,
        };
        QueryResult page = await Listing.PageAsync(request, new Query { ListUploads = list });
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("ListMultipartUploadsResult").Element("Bucket", request.Bucket)
                .Element("KeyMarker", listing.Text(keyMarker)).Element("UploadIdMarker", uploadMarker);
            (string nextKey, ByteString nextUpload) = Next(page);
            xml.Element("NextKeyMarker", listing.Text(nextKey)).Element("NextUploadIdMarker", Multipart.Text(nextUpload));
            xml.Element("Prefix", listing.Text(listing.Prefix));
            listing.WriteDelimiterAndEncoding(xml);
            xml.Element("MaxUploads", listing.Limit).Element("IsTruncated", page.Truncated);
            foreach (UploadRow upload in page.Entries.Where(entry => entry.CommonPrefix.Length == 0).Select(entry => entry.Upload))
            {
                xml.Open("Upload").Element("Key", listing.Text(upload.Key)).Element("UploadId", Multipart.Text(upload.UploadId));
                Owners.Write(xml, "Initiator", request, upload.Owner);
                Owners.Write(xml, "Owner", request, upload.Owner);
                xml.Element("StorageClass", Listing.StorageClass(upload.Attributes)).Time("Initiated", upload.CreatedMs);
                Listing.WriteChecksumKind(xml, upload);
                xml.Close();
            }

            listing.WritePrefixes(xml, page.Entries);
            xml.Close();
        });
    }

    // The last upload of a page also where none follow, as in S3.
    private static (string Key, ByteString Upload) Next(QueryResult page)
    {
        if (page.Truncated)
            return (page.NextAfter, page.NextCursor);
        UploadRow? last = page.Entries.LastOrDefault(entry => entry.Upload is not null)?.Upload;
        return last is null ? ("", ByteString.Empty) : (last.Key, last.UploadId);
    }

    private static ByteString Marker(string text) => Multipart.TryParse(text, out ByteString upload)
        ? upload
        : throw S3Error.InvalidArgument.With("ArgumentName", "upload-id-marker", "Invalid uploadId marker");
}
