using Microsoft.AspNetCore.Http;

namespace Predastore.Http.Protocol;

/// <summary>
/// MinIO's SDKs and <c>mc</c> depend on a few responses in which MinIO differs from AWS. Only they get those responses. Anyone
/// can send their User-Agent, so it must never decide a permission.
/// </summary>
internal static class MinioClients
{
    private const int HeaderCharsMax = 512;

    public static bool Sent(HttpRequest request)
        => request.Headers.UserAgent.ToString().StartsWith("MinIO (", StringComparison.OrdinalIgnoreCase);

    /// <summary>Crossplane takes a key for valid only if a denial has MinIO's exact message, with its full stop.</summary>
    public static S3Exception Reword(HttpRequest request, S3Exception error)
        => error.Error == S3Error.AccessDenied && Sent(request)
            ? new S3Exception(error.Error with { Message = "Access Denied." }, error.Details)
            : error;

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
