using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>DELETE object?uploadId.</summary>
internal static class AbortMultipartUpload
{
    public static async Task RunAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        await RequireInitiatedAsync(request);
        CommandResult result = await request.Store.ExecuteAsync(
            new Command
            {
                AbortUpload = new AbortUpload
                {
                    Bucket = bucket.Name, BucketId = bucket.Id, Key = request.Key, UploadId = Multipart.UploadId(request),
                },
            },
            request.Cancel);
        StoreResults.Require(result.Code, result.Message);
        await request.Empty(StatusCodes.Status204NoContent);
    }

    // The time of an upload never changes, so it is enough to check it before the command.
    private static async Task RequireInitiatedAsync(S3Request request)
    {
        const string Header = "x-amz-if-match-initiated-time";
        if (request.Header(Header) is not { } text)
            return;
        if (!HttpDate.TryParse(text, out long initiatedMs))
            throw S3Error.InvalidArgument.With("ArgumentName", Header);
        if (await Multipart.FindAnyAsync(request) is { } upload && upload.CreatedMs / 1000 != initiatedMs / 1000)
            throw S3Error.PreconditionFailed.With("Condition", Header);
    }
}
