using Predastore.Http.Protocol;

namespace Predastore.Host.Config;

/// <summary>Reads the addresses that the cluster file and the variables give for browsers and links.</summary>
internal static class WebAddresses
{
    /// <summary>The address of S3, as clients reach it.</summary>
    public static Uri Endpoint(string text, Func<string, Exception> wrong)
        => Urls.TryParse(text, out Uri? url)
            && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? url
            : throw wrong($"\"{text}\" is not a server URL; write it like https://s3.example.com, without a path");

    /// <summary>Origins of web pages. Each may have one star.</summary>
    public static IReadOnlyList<string> Origins(IReadOnlyList<string> origins, Func<string, Exception> wrong)
        => origins.FirstOrDefault(origin => !IsOrigin(origin)) is { } bad
            ? throw wrong($"\"{bad}\" is not an origin; write *, or the scheme and host of a page like https://*.example.com")
            : origins;

    private static bool IsOrigin(string origin) => origin == "*"
        || (origin.Split("://") is [{ Length: > 0 }, { Length: > 0 } host] && !host.Contains('/', StringComparison.Ordinal)
            && origin.Count('*') <= 1 && origin.All(one => one is > ' ' and <= '~'));
}
