using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Policies;

namespace Predastore.Http.Requests.Rights;

/// <summary>The condition keys that requests to every service have.</summary>
internal static class GeneralFacts
{
    /// <summary>The keys that describe the client and its connection.</summary>
    public static readonly string[] OfClient = ["aws:sourceip", "aws:securetransport", "aws:referer", "aws:useragent"];

    public static KeyValues Find(ConditionKey key, HttpContext http, TimeProvider time, string region) => key.Name switch
    {
        "aws:sourceip" => UnlistedProxy.Of(http)?.Unknown ?? new KeyValues(AddressOf(http)),
        "aws:securetransport" when http.Request.IsHttps && UnlistedProxy.Of(http) is { ReportsPlainHttp: true } proxy
            => proxy.Unknown,
        "aws:securetransport" => http.Request.IsHttps ? "true" : "false",
        "aws:referer" => Header(http, "Referer"),
        "aws:useragent" => Header(http, "User-Agent"),
        _ => OfCluster(key, time, region),
    };

    /// <summary>The keys that are the same for all requests of one moment.</summary>
    public static KeyValues OfCluster(ConditionKey key, TimeProvider time, string region) => key.Name switch
    {
        "aws:currenttime" => time.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
        "aws:epochtime" => time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
        "aws:requestedregion" => region,

        // AWS's own examples deny foreign addresses only where this is false.
        "aws:viaawsservice" => "false",
        _ => default(KeyValues),
    };

    /// <summary>Address of the client; null if it is not known.</summary>
    public static string? AddressOf(HttpContext http) => http.Connection.RemoteIpAddress?.Unmapped().ToString();

    private static string? Header(HttpContext http, string name) => http.Request.Headers[name].ToString() is { Length: > 0 } value ? value : null;
}
