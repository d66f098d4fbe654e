using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>POST object?uploads: everything but the bytes is said here.</summary>
internal static class CreateMultipartUpload
{
    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        VersionRow described = PutObject.NewVersion(request, bucket);
        var upload = new UploadRow
        {
            Key = request.Key,
            Owner = described.Owner,
            Attributes = described.Attributes,
            Retention = described.Retention,
            LegalHold = described.LegalHold,
            LegalHoldKnown = described.LegalHoldKnown,
            FirstHeaders = UploadFacts.HeadersOf(request),
        };
        upload.Tags.AddRange(described.Tags);
        SetChecksum(request, upload);

        // MinIO's SDKs send the conditions of a large upload with this request.
        await PutObject.RefuseEarlyAsync(request, ObjectHeaders.WriteConditions(request));
        using OpenSeal? seal = await Seals.NewAsync(request, bucket);
        upload.InnerSeal = seal?.Row;
        CommandResult result = await request.Store.ExecuteAsync(
            new Command { CreateUpload = new CreateUpload { Bucket = bucket.Name, BucketId = bucket.Id, Upload = upload } }, request.Cancel);
        StoreResults.Require(result.Code, result.Message);
        if (upload.ChecksumAlgorithm != ChecksumAlgorithm.ChecksumNone)
        {
            request.Response.Headers["x-amz-checksum-algorithm"] = ChecksumNames.Name(upload.ChecksumAlgorithm);
            request.Response.Headers["x-amz-checksum-type"] = ChecksumNames.Name(upload.ChecksumType);
        }

        BucketLifecycle.WriteAbort(request, bucket, result.Upload);
        ServerSideEncryption.Write(request, upload.InnerSeal);
        await request.WriteAsync(xml => xml.Declaration().Root("InitiateMultipartUploadResult")
            .Element("Bucket", request.Bucket).Element("Key", request.Key)
            .Element("UploadId", Multipart.Text(result.UploadId)).Close());
    }

    private static void SetChecksum(S3Request request, UploadRow upload)
    {
        string? type = request.Header("x-amz-checksum-type");
        if (request.Header("x-amz-checksum-algorithm") is { } name)
        {
            upload.ChecksumAlgorithm = ChecksumChoice.Parse(request, name);
            upload.ChecksumType = ChecksumChoice.TypeOf(upload.ChecksumAlgorithm, type);
        }
        else if (type is not null)
        {
            throw S3Error.InvalidRequest.Because("The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.");
        }
    }
}
