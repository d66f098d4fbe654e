using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Predastore.Http.Protocol;

/// <summary>What a request's header section must be before anything is made of it.</summary>
public static class HeaderSection
{
    private const string TransferEncoding = "Transfer-Encoding";

    // The web server stores a Content-Length under this name if the request also has a Transfer-Encoding.
    private const string OverriddenLength = "X-Content-Length";

    /// <summary>Checks the size.</summary>
    /// <exception cref="S3Exception">RequestHeaderSectionTooLarge.</exception>
    public static void Check(IHeaderDictionary headers, int bytesMax)
    {
        long bytes = 0;
        foreach ((string name, StringValues values) in headers)
        {
            foreach (string? value in values)
                bytes += name.Length + (value?.Length ?? 0) + ": \r\n".Length;
        }

        if (bytes > bytesMax)
            throw S3Error.RequestHeaderSectionTooLarge.With("MaxSizeAllowed", bytesMax.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    /// <summary>Refuses a request whose length is ambiguous.</summary>
    /// <exception cref="S3Exception">InvalidRequest.</exception>
    public static void CheckFraming(HttpRequest request)
    {
        if (IsAmbiguous(request))
            throw S3Error.InvalidRequest.Because("A request has either a Content-Length or, in HTTP/1.1, a Transfer-Encoding.");
    }

    /// <summary>
    /// True if the transfer says where the body ends, so that one that was cut off is noticed without a length: HTTP/1.1 chunks, and every body of
    /// HTTP/2.
    /// </summary>
    public static bool EndsByItself(HttpRequest request)
        => request.Headers.TransferEncoding.ToString().Equals("chunked", StringComparison.OrdinalIgnoreCase)
            || HttpProtocol.IsHttp2(request.Protocol) || HttpProtocol.IsHttp3(request.Protocol);

    /// <summary>
    /// True if the request has two contradicting lengths, or chunks in HTTP/1.0, which has none. A proxy may have seen another
    /// end of the request, so the connection must be closed.
    /// </summary>
    public static bool IsAmbiguous(HttpRequest request) => request.Headers.ContainsKey(TransferEncoding)
        && (request.Headers.ContainsKey(OverriddenLength) || request.ContentLength is not null
            || HttpProtocol.IsHttp10(request.Protocol));
}
