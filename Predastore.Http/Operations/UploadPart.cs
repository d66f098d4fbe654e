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
        ObjectHeaders.WriteOverrides(request);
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
        PoolPressure.Write(request);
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
        SharablePart? whole = seal is null
            ? await SharablePart.FindAsync(request.Store, source.Version, offset, length, request.Cancel)
            : null;

        // Also for a shared part: this fails if the shards of the source are lost.
        await source.StartAsync(offset, length, request.Cancel);
        CopySources.WriteVersionId(request, source);
        ServerSideEncryption.Write(request, upload.InnerSeal);
        PartRow part = await LongAnswer.WaitAsync(request, whole is null ? CopyBytesAsync() : ShareAsync(whole));
        PoolPressure.Write(request);
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("CopyPartResult").Time("LastModified", part.ModifiedMs).Element("ETag", ETags.Quote(part.Etag));
            if (upload.ChecksumAlgorithm != ChecksumAlgorithm.ChecksumNone)
                xml.Element(ChecksumNames.Element(algorithm), ChecksumNames.Text(part.Checksum, 0));
            xml.Close();
        });

        async Task<PartRow> ShareAsync(SharablePart part)
        {
            await request.Gate.RequireWritableSiteAsync(request.Cancel);
            if (await CopyChecksum.OfPartAsync(request, source.Version, part, offset, algorithm) is { } checksum)
            {
                PutPart put = NewPut(request, bucket, new PartRow { Number = number, Etag = part.Etag, Checksum = checksum });
                CommandResult result = await request.Store.SharePartAsync(part, bucket, put, request.Cancel);
                if (result.Code is not (ResultCode.ResultConflict or ResultCode.ResultRewritten))
                    return Require(result);
            }

            // The source was deleted or re-encoded meanwhile. Its reader still holds the old shards.
            return await CopyBytesAsync();
        }

        async Task<PartRow> CopyBytesAsync()
        {
            await using var copied = new ObjectBodyStream(source, request.Cancel);
            var expected = new BodyExpectations(length, null, null, algorithm, null, null);
            await using var body = new VerifiedBody(copied, expected, null);
            return await StoreAsync(request, bucket, number, body, length, seal);
        }
    }

    private static async Task<PartRow> StoreAsync(S3Request request, BucketRow bucket, uint number, VerifiedBody body, long length, OpenSeal? seal)
    {
        await request.Gate.RequireWritableSiteAsync(request.Cancel);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, bucket, body, length, seal);
        var part = new PartRow
        {
            Number = number,
            Etag = OpenSeal.ETagOf(body, seal),
            Checksum = body.Digest.Checksum,
            InnerSalt = seal?.Salt ?? ByteString.Empty,
        };
        return Require(await request.Store.PutPartAsync(staged, NewPut(request, bucket, part), request.Cancel));
    }

    private static PutPart NewPut(S3Request request, BucketRow bucket, PartRow part) => new()
    {
        Bucket = bucket.Name,
        BucketId = bucket.Id,
        Key = request.Key,
        UploadId = Multipart.UploadId(request),
        Part = part,
    };

    private static PartRow Require(CommandResult result)
    {
        StoreResults.Require(result.Code, result.Message);
        return result.Part;
    }
}
