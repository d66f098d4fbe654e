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
    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        bool isForced = RequestHeaders.IsOn(request.Headers, RequestHeaders.ForceDelete);
        CommandResult result = await request.Store.ExecuteAsync(
            new Command { DeleteBucket = new Predastore.Actors.Metadata.DeleteBucket { Name = bucket.Name, BucketId = bucket.Id } },
            request.Cancel);
        if (isForced && result.Code == ResultCode.ResultBucketNotEmpty)
        {
            throw S3Error.BucketNotEmpty.Because(
                $"The bucket is not empty, and {RequestHeaders.ForceDelete} does not empty a bucket in Predastore. "
                + "Delete all its versions first, as 'mc rb --force' does.");
        }

        StoreResults.Require(result.Code);
        await request.Empty(StatusCodes.Status204NoContent);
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
