using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;

namespace Predastore.Http.Operations;

/// <summary>PUT object?partNumber&amp;uploadId, with a body or from another object.</summary>
internal static class UploadPart
{
    public static async Task RunAsync(S3Request request)
    {
        uint number = Multipart.PartNumber(request);
        BucketRow bucket = await request.BucketAsync();
        UploadRow upload = await Multipart.FindAsync(request);
        BodyExpectations expected = BodyHeaders.Read(
            request.Http.Request, request.Auth, upload.ChecksumAlgorithm, PutObject.BytesMax);
        ChecksumChoice.Require(request, expected.Algorithm);
        using OpenSeal? seal = await Seals.OfUploadAsync(request, upload);
        await using VerifiedBody body = BodyHeaders.Open(request.Http.Request, request.Auth, expected);
        PartRow part = await StoreAsync(request, bucket, number, body, expected.Length, seal);
        request.Response.Headers.ETag = ETags.Quote(part.Etag);
        request.Response.Headers[ChecksumNames.Header(body.Digest.Algorithm)] = ChecksumNames.Text(body.Digest.Checksum, 0);
        ServerSideEncryption.Write(request, upload.InnerSeal);
        await request.Empty(StatusCodes.Status200OK);
    }

    public static async Task CopyAsync(S3Request request)
    {
        uint number = Multipart.PartNumber(request);
        BucketRow bucket = await request.BucketAsync();
        UploadRow upload = await Multipart.FindAsync(request);
        using OpenSeal? seal = await Seals.OfUploadAsync(request, upload);
        await using IObjectReader source = await CopySources.OpenAsync(request);
        using OpenSeal? opened = await Seals.OpenAsync(request, source.Version.Version.InnerSeal, CustomerKey.Source);
        source.Key = opened?.Key;
        long size = (long)source.Version.Version.Size;
        (long offset, long length) = request.Header("x-amz-copy-source-range") is { } range
            ? ByteRange.ParseCopyRange(range, size)
            : (0, size);
        if (length > PutObject.BytesMax)
            throw S3Error.InvalidRequest.Because("The specified copy source is larger than the maximum allowable size for a copy source: 5368709120");
        ChecksumAlgorithm algorithm = upload.ChecksumAlgorithm != ChecksumAlgorithm.ChecksumNone
            ? upload.ChecksumAlgorithm
            : ChecksumAlgorithm.ChecksumCrc64Nvme;
        await source.StartAsync(offset, length, request.Cancel);
        await using var copied = new CopyStream(source, request.Cancel);
        await using var body = new VerifiedBody(copied, new BodyExpectations(length, null, null, algorithm, null, null), null);
        CopySources.WriteVersionId(request, source);
        ServerSideEncryption.Write(request, upload.InnerSeal);
        PartRow part = await LongAnswer.WaitAsync(request, StoreAsync(request, bucket, number, body, length, seal));
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("CopyPartResult").Time("LastModified", part.ModifiedMs).Element("ETag", ETags.Quote(part.Etag));
            if (upload.ChecksumAlgorithm != ChecksumAlgorithm.ChecksumNone)
                xml.Element(ChecksumNames.Element(algorithm), ChecksumNames.Text(body.Digest.Checksum, 0));
            xml.Close();
        });
    }

    private static async Task<PartRow> StoreAsync(S3Request request, BucketRow bucket, uint number, VerifiedBody body, long length, OpenSeal? seal)
    {
        await request.Gate.RequireWritableSiteAsync(request.Cancel);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, bucket, body, length, seal);
        var put = new PutPart
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Key = request.Key,
            UploadId = Multipart.UploadId(request),
            Part = new PartRow
            {
                Number = number,
                Etag = OpenSeal.ETagOf(body, seal),
                Checksum = body.Digest.Checksum,
                InnerSalt = seal?.Salt ?? ByteString.Empty,
            },
        };
        CommandResult result = await request.Store.PutPartAsync(staged, put, request.Cancel);
        StoreResults.Require(result.Code, result.Message);
        return result.Part;
    }
}
