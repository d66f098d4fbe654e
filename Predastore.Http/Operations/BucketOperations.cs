using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Routing;

namespace Predastore.Http.Operations;

/// <summary>HEAD bucket.</summary>
internal static class HeadBucket
{
    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        if (request.Gate.AnyBucketRegion)
            request.Response.Headers["x-amz-bucket-region"] = bucket.Region;
        await request.Empty(StatusCodes.Status200OK);
    }
}

/// <summary>DELETE bucket; only an empty one.</summary>
internal static class DeleteBucket
{
    private const int AbortedAtOnce = 256;

    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        bool isForced = RequestHeaders.IsOn(request.Headers, RequestHeaders.ForceDelete);
        var delete = new Predastore.Actors.Metadata.DeleteBucket { Name = bucket.Name, BucketId = bucket.Id };
        CommandResult result;
        do
            result = await request.Store.ExecuteAsync(new Command { DeleteBucket = delete }, request.Cancel);
        while (result.Code == ResultCode.ResultConflict && await AbortUploadsAsync(request, bucket));
        if (isForced && result.Code == ResultCode.ResultBucketNotEmpty)
        {
            throw S3Error.BucketNotEmpty.Because(
                $"The bucket is not empty, and {RequestHeaders.ForceDelete} does not empty a bucket in Predastore. "
                + "Delete all its versions first, as 'mc rb --force' does.");
        }

        StoreResults.Require(result.Code, result.Code == ResultCode.ResultConflict ? result.Message : "");
        await request.Empty(StatusCodes.Status204NoContent);
    }

    // The bucket is empty, but has more open uploads than one command may end. False if none could be aborted.
    private static async Task<bool> AbortUploadsAsync(S3Request request, BucketRow bucket)
    {
        var list = new Predastore.Actors.Metadata.ListUploads { Bucket = bucket.Name, Limit = AbortedAtOnce, Brief = true };
        QueryResult page = await Listing.PageAsync(request, new Query { ListUploads = list });
        CommandResult[] results = await Task.WhenAll(page.Entries.Select(entry => request.Gate.Store.ExecuteAsync(
            new Command
            {
                AbortUpload = new() { Bucket = bucket.Name, BucketId = bucket.Id, Key = entry.Upload.Key, UploadId = entry.Upload.UploadId },
            },
            request.Cancel)));
        return results.Any(result => result.Code is ResultCode.ResultOk or ResultCode.ResultNoSuchUpload);
    }
}

/// <summary>GET bucket?location; empty for us-east-1, as in AWS.</summary>
internal static class GetBucketLocation
{
    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        await request.WriteAsync(xml => xml.Declaration()
            .Root("LocationConstraint").Text(bucket.Region == "us-east-1" ? "" : bucket.Region).Close());
    }
}
