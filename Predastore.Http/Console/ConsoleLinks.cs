using Microsoft.AspNetCore.Http;

namespace Predastore.Http.Console;

/// <summary>The way from the console to S3 and back, at the host name that the browser has used.</summary>
/// <param name="isPlain">True if both speak plain HTTP.</param>
/// <param name="publicUrl">The address of S3, if somebody has set one.</param>
/// <param name="s3Port">Where S3 listens.</param>
/// <param name="consolePort">Where the console listens.</param>
internal sealed class ConsoleLinks(bool isPlain, Uri? publicUrl, Func<int> s3Port, Func<int> consolePort)
{
    /// <summary>The address of S3, without a slash at its end.</summary>
    public string EndpointOf(HttpContext http) => publicUrl?.GetLeftPart(UriPartial.Authority) ?? At(http, s3Port());

    /// <summary>Redirects a browser.</summary>
    public Task SendToConsole(HttpContext http)
    {
        http.Response.Redirect(At(http, consolePort()) + "/", permanent: false, preserveMethod: true);
        return Task.CompletedTask;
    }

    private string At(HttpContext http, int port) => $"{(isPlain ? "http" : "https")}://{http.Request.Host.Host}:{port}";
}
