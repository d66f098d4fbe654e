using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;

namespace Predastore.Http.Operations;

/// <summary>POST object?uploadId: metadata only, and the same answer however often it is asked.</summary>
internal static class CompleteMultipartUpload
{
    private const int DocumentBytesMax = 4 << 20;

    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        var complete = new CompleteUpload
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Origin = EventOrigins.IfWanted(request),
            Key = request.Key,
            UploadId = Multipart.UploadId(request),
            Preconditions = ObjectHeaders.WriteConditions(request),
            PartBytesMin = Multipart.PartBytesMin,
            ExpectedChecksum = ExpectedChecksum(request),
        };
        if (CustomerKey.IsGiven(request, CustomerKey.Own) && await Multipart.FindAnyAsync(request) is { } upload)
        {
            (await Seals.OfUploadAsync(request, upload))?.Dispose();
            complete.CustomerKey = true;
        }

        await RequireTypeAsync(request);
        if (request.Header("x-amz-mp-object-size") is { } size)
        {
            complete.ExpectedSize = ulong.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out ulong bytes)
                ? bytes
                : throw S3Error.InvalidRequest.Because("Value for x-amz-mp-object-size header is invalid.");
        }

        List<CompletePart> parts = Parts(request, await ReadAsync(request));
        CommandResult result = await UploadCompletion.RunAsync(request.Store, complete, parts, request.Cancel);
        bool lacksKey = result.Code == ResultCode.ResultInvalidRequest && !complete.CustomerKey
            && await KeylessCompletion.IsAllowedAsync(request);
        if (lacksKey)
        {
            complete.CustomerKey = true;
            result = await UploadCompletion.RunAsync(request.Store, complete, parts, request.Cancel);
        }

        StoreResults.Require(result.Code, result.Message);

        ObjectHeaders.WriteNewVersionId(request, result.Version);
        BucketLifecycle.WriteExpiry(request, bucket, result.Version);
        ServerSideEncryption.Write(request, result.Version.InnerSeal);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("CompleteMultipartUploadResult")
                .Element("Location", ObjectHeaders.Url(request))
                .Element("Bucket", request.Bucket).Element("Key", request.Key).Element("ETag", ETags.Quote(result.Version.Etag));

            // The checksum is that of the plain bytes, so it is only for a caller who has their key.
            if (!lacksKey)
                xml.ObjectChecksum(result.Version);
            xml.Close();
        });
    }

    // The upload was created with a checksum type and cannot be completed with another.
    private static async Task RequireTypeAsync(S3Request request)
    {
        if (request.Header("x-amz-checksum-type") is not { } text)
            return;
        ChecksumType type = ChecksumChoice.ParseType(text);
        if (await Multipart.FindAnyAsync(request) is { } upload && upload.ChecksumType != type)
        {
            throw S3Error.BadDigest.Because(
                $"The upload was created with the {ChecksumNames.Name(upload.ChecksumType)} checksum mode. The complete request must use the same checksum mode.");
        }
    }

    // Checksum headers of this request describe the object, so ignore them when reading the document.
    private static async Task<byte[]> ReadAsync(S3Request request)
    {
        long length = BodyHeaders.Length(request.Http.Request, request.Auth.Payload);
        if (length > DocumentBytesMax)
            throw S3Error.MalformedXml.Because($"The list of parts has {length} bytes, and may have at most {DocumentBytesMax}.");
        var expected = new BodyExpectations(
            length, null, request.Auth.PayloadSha256, ChecksumAlgorithm.ChecksumCrc64Nvme, null, null) { LengthMax = DocumentBytesMax };
        await using VerifiedBody body = BodyHeaders.Open(request.Http.Request, request.Auth, expected);
        using var document = new MemoryStream();
        await body.CopyToAsync(document, request.Cancel);
        return document.ToArray();
    }

    private static List<CompletePart> Parts(S3Request request, byte[] document)
    {
        XmlNode root = XmlNode.Parse(document, "CompleteMultipartUpload");
        List<CompletePart> parts = [.. root.All("Part").Select(part => Part(request, part))];
        return parts.Count is > 0 and <= Multipart.PartsMax
            ? parts
            : throw S3Error.MalformedXml.Because($"CompleteMultipartUpload must have 1 to {Multipart.PartsMax} Part elements.");
    }

    private static CompletePart Part(S3Request request, XmlNode node)
    {
        var part = new CompletePart
        {
            Number = uint.TryParse(node.TextOf("PartNumber"), NumberStyles.None, CultureInfo.InvariantCulture, out uint number)
                ? number
                : throw new S3Exception(S3Error.MalformedXml),
            Etag = ETags.Bare(node.TextOf("ETag") ?? throw new S3Exception(S3Error.MalformedXml)),
        };
        foreach (ChecksumAlgorithm algorithm in ChecksumNames.All)
        {
            if (node.TextOf(ChecksumNames.Element(algorithm)) is { } text)
                part.Checksum = ChecksumOf(request, algorithm, text);
        }

        return part;
    }

    private static Checksum? ExpectedChecksum(S3Request request)
    {
        foreach (ChecksumAlgorithm algorithm in ChecksumNames.All)
        {
            if (request.Header(ChecksumNames.Header(algorithm)) is not { } text)
                continue;

            // A composite checksum of N parts ends with "-N". Base64 has no hyphen, so cut the text there.
            int at = text.IndexOf('-');
            Checksum checksum = ChecksumOf(request, algorithm, at < 0 ? text : text[..at]);
            if (at >= 0)
                checksum.Type = ChecksumType.ChecksumComposite;
            return checksum;
        }

        return null;
    }

    private static Checksum ChecksumOf(S3Request request, ChecksumAlgorithm algorithm, string text)
    {
        ChecksumChoice.Require(request, algorithm);
        byte[] value = VerifiedBody.ParseChecksum(ChecksumNames.Header(algorithm), text, algorithm);
        return new Checksum { Algorithm = algorithm, Value = ByteString.CopyFrom(value) };
    }
}
