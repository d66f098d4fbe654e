using Microsoft.AspNetCore.Http;

namespace Predastore.Http.Protocol;

/// <summary>
/// MinIO's SDKs and <c>mc</c> depend on a few responses in which MinIO differs from AWS. Only they get those responses. Anyone
/// can send their User-Agent, so it must never decide a permission.
/// </summary>
internal static class MinioClients
{
    private const int HeaderCharsMax = 512;

    // 'mc event add --ignore-existing' succeeds if the error has exactly this text.
    private const string RepeatedRuleText = "An object key name filtering rule defined with overlapping prefixes, overlapping "
        + "suffixes, or overlapping combinations of prefixes and suffixes for the same event types.";

    /// <summary>A notification configuration has the same rule twice.</summary>
    public static readonly S3Error RepeatedRule =
        S3Error.InvalidArgument with { Message = "Two configurations are the same, so they overlap. Leave one of them out." };

    public static bool Sent(HttpRequest request)
        => request.Headers.UserAgent.ToString().StartsWith("MinIO (", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Gives an error the text by which MinIO's clients recognize it. Crossplane takes a key for valid only if a denial has
    /// MinIO's message, with its full stop.
    /// </summary>
    public static S3Exception Reword(HttpRequest request, S3Exception error)
    {
        string? text = error.Error == S3Error.AccessDenied ? "Access Denied." : null;
        text ??= error.Error == RepeatedRule ? RepeatedRuleText : null;
        return text is not null && Sent(request) ? new S3Exception(error.Error with { Message = text }, error.Details) : error;
    }

    /// <summary>Puts an error into headers, because the response to HEAD has no body.</summary>
    public static void WriteHeadError(HttpContext http, S3Error error)
    {
        // A migration takes a source that sends these headers for MinIO.
        if (!HttpMethods.IsHead(http.Request.Method) || !Sent(http.Request))
            return;
        string message = string.Concat(error.Message.Take(HeaderCharsMax).Select(one => one is < ' ' or > '~' ? '?' : one));
        http.Response.Headers["x-minio-error-code"] = error.Code;
        http.Response.Headers["x-minio-error-desc"] = $"\"{message}\"";
    }
}
