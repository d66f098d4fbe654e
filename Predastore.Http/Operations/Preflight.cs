using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>OPTIONS: a browser asks whether a page of another origin may send a request. Nobody signs this one.</summary>
internal static class Preflight
{
    public static async Task RunAsync(S3Request request)
    {
        if (request.Header("Origin") is not { } origin)
            throw S3Error.BadRequest.Because("Insufficient information. Origin request header needed.");
        string? method = request.Header("Access-Control-Request-Method");
        IReadOnlyList<CorsRule> rules = await FindRulesAsync(request, method ?? HttpMethods.Options);
        if (method is null)
            throw S3Error.BadRequest.Because("Insufficient information. Access-Control-Request-Method request header needed.");

        // Browsers compare names without case, and the names that S3 answers with have none.
        string[] headers = (request.Header("Access-Control-Request-Headers") ?? "").ToLowerInvariant()
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (!CorsHeaders.TryWritePreflight(request.Response.Headers, rules, origin, method, headers))
        {
            throw Refusal(request, method, "This CORS request is not allowed. No rule of the bucket's CORS settings allows this origin together with this "
                + "method and these headers.");
        }

        await request.Empty(StatusCodes.Status200OK);
    }

    private static async Task<IReadOnlyList<CorsRule>> FindRulesAsync(S3Request request, string method)
    {
        BucketRow? bucket = null;
        try
        {
            bucket = await request.FindBucketAsync(request.Bucket);
        }
        catch (S3Exception error) when (error.Error.Code == S3Error.NoSuchBucket.Code)
        {
            // The default rules also let a page create the bucket.
        }

        return request.Gate.CorsOf(bucket) is [_, ..] rules ? rules
            : throw Refusal(request, method, bucket is null ? "Bucket not found" : "CORS is not enabled for this bucket.");
    }

    private static S3Exception Refusal(S3Request request, string method, string why) => new(
        S3Error.AccessForbidden with { Message = $"CORSResponse: {why}" },
        [new("Method", method), new("ResourceType", request.Key.Length > 0 ? "OBJECT" : "BUCKET")]);
}
