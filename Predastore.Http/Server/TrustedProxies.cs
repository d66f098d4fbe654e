using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Server;

/// <summary>
/// Gives a request of a trusted proxy the address and scheme of its client, before anything reads them. The web server
/// sets both anew for each request of a connection. Any other forwarded request is marked as of an <see cref="UnlistedProxy"/>.
/// </summary>
/// <remarks>
/// ASP.NET's own middleware keeps the proxy's address when a header is garbled, and it changes headers that may be signed.
/// </remarks>
public sealed class TrustedProxies(IReadOnlyList<IPNetwork> ranges)
{
    private const string For = "X-Forwarded-For";
    private const string Proto = "X-Forwarded-Proto";

    /// <summary>Reads an address in its usual form only: the system also takes "10" and "010.1" for IPv4 addresses.</summary>
    public static bool TryParseAddress(string text, [NotNullWhen(true)] out IPAddress? address)
        => IPAddress.TryParse(text, out address)
            && (address.AddressFamily == AddressFamily.InterNetwork
                ? address.ToString() == text
                : !text.AsSpan().ContainsAny('[', '%'));

    /// <summary>Serves requests as those of their clients.</summary>
    public RequestDelegate Before(RequestDelegate serve)
        => http => Apply(http) is { } garbled ? RefuseAsync(http, garbled) : serve(http);

    /// <returns>The name of a header that cannot be read; null if all is well.</returns>
    private string? Apply(HttpContext http)
    {
        IHeaderDictionary headers = http.Request.Headers;
        bool isForwarded = headers.ContainsKey(For) || headers.ContainsKey(Proto) || headers.ContainsKey("X-Real-IP")
            || headers.ContainsKey("Forwarded");
        if (!isForwarded || http.Connection.RemoteIpAddress is not { } client)
            return null;
        if (!IsTrusted(client))
        {
            MarkUnlisted(http, client);
            return null;
        }

        // Each proxy appends its peer. What stands left of the first address that is not trusted may be made up.
        string[] hops = ValuesOf(headers[For]), schemes = ValuesOf(headers[Proto]);
        int proxies = 0;
        while (proxies < hops.Length && IsTrusted(client))
        {
            if (!TryParseHop(hops[^++proxies], out IPAddress? hop))
                return For;
            client = hop;
        }

        // Proxies set this header or append to it. So any of the last values may be that of the client's connection.
        schemes = [.. schemes.TakeLast(Math.Max(1, proxies)).Select(scheme => scheme.ToLowerInvariant())];
        if (!schemes.All(scheme => scheme is "http" or "https"))
            return Proto;
        if (schemes.Length > 0)
            http.Request.Scheme = schemes.Contains("http") ? "http" : "https";
        if (hops.Length + schemes.Length > 0)
            http.Features.Set<ITlsHandshakeFeature>(TlsFeatures.Unknown);
        http.Connection.RemoteIpAddress = client;
        if (proxies < hops.Length)
            MarkUnlisted(http, client);
        else if (hops.Length == 0)
            http.Features.Set(new UnlistedProxy($"the trusted proxy {client} does not send {For}. Make it send that."));
        return null;
    }

    private static void MarkUnlisted(HttpContext http, IPAddress peer)
    {
        IHeaderDictionary headers = http.Request.Headers;
        http.Features.Set(new UnlistedProxy(
            $"{peer.Unmapped()} has forwarded the request. If that is your proxy, add it to the setting trusted_proxies.")
        {
            ReportsPlainHttp = ValuesOf(headers[Proto]).Contains("http", StringComparer.OrdinalIgnoreCase)
                || headers["Forwarded"].ToString().Replace("\"", "", StringComparison.Ordinal)
                    .Split([';', ','], StringSplitOptions.TrimEntries).Contains("proto=http", StringComparer.OrdinalIgnoreCase),
        });
    }

    private bool IsTrusted(IPAddress address)
    {
        IPAddress plain = address.Unmapped();
        return ranges.Any(range => range.Contains(plain));
    }

    private static string[] ValuesOf(StringValues lines)
        => lines.Count == 0 ? [] : string.Join<string?>(',', lines).Split(',', StringSplitOptions.TrimEntries);

    // Some proxies add the client's port: 192.0.2.1:4711, [2001:db8::1]:4711.
    private static bool TryParseHop(string text, [NotNullWhen(true)] out IPAddress? address)
    {
        if (TryParseAddress(text, out address))
            return true;
        return IPEndPoint.TryParse(text, out _) && text.Split(text.StartsWith('[') ? ']' : ':') is [string host, _]
            && TryParseAddress(host.TrimStart('['), out address);
    }

    // Served as the proxy's own, the request would pass every policy that trusts the proxy's network.
    private static async Task RefuseAsync(HttpContext http, string header)
    {
        S3Exception refusal = S3Error.InvalidRequest.Because(
            $"The header {header} of a trusted proxy cannot be read. The proxy must send the IP address of its client in {For}, "
            + $"and http or https in {Proto}.");
        http.Response.StatusCode = refusal.Error.Status;
        if (HttpMethods.IsHead(http.Request.Method))
            return;
        http.Response.ContentType = ErrorDocument.ContentType;
        ErrorDocument.Write(new S3XmlWriter(http.Response.BodyWriter), refusal, http.Request.Path.ToUriComponent(), "", "");
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
    }
}
