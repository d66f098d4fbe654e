using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;

namespace Predastore.Http.Moving;

/// <summary>Makes signed requests to another store. Thread-safe.</summary>
public sealed class RemoteSigner(RemoteRow row, string secret, TimeProvider time)
{
    private static readonly UriCreationOptions Unchanged = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly string _host = HostOf(new Uri(row.Address));
    private volatile Tuple<string, byte[]> _keyOfDay = new("", []);

    /// <param name="method">The method.</param>
    /// <param name="path">Encoded already. It is sent as it is.</param>
    /// <param name="query">Sorted and encoded.</param>
    /// <param name="more">Further headers to sign, with names in lower case.</param>
    /// <param name="payload">The value of <c>x-amz-content-sha256</c>.</param>
    /// <param name="content">The body. It gets the headers that describe a body.</param>
    public HttpRequestMessage Sign(
        HttpMethod method, string path, string query, IEnumerable<(string Name, string Value)> more, string payload,
        HttpContent? content = null)
    {
        string now = time.GetUtcNow().UtcDateTime.ToString(SigV4.TimeFormat, CultureInfo.InvariantCulture), day = now[..8];
        string scope = $"{day}/{row.Region}/{SigV4.Service}/{SigV4.Terminator}";
        (string Name, string Value)[] headers =
        [
            .. more.Concat([("host", _host), ("x-amz-content-sha256", payload), ("x-amz-date", now)])
                .OrderBy(header => header.Item1, StringComparer.Ordinal),
        ];
        string names = string.Join(';', headers.Select(header => header.Name));
        string lines = string.Concat(headers.Select(header => $"{header.Name}:{Trimmed(header.Value)}\n"));

        // Each character of a header is one byte on the wire.
        string hash = Convert.ToHexStringLower(
            SHA256.HashData(Encoding.Latin1.GetBytes($"{method.Method}\n{path}\n{query}\n{lines}\n{names}\n{payload}")));
        Tuple<string, byte[]> key = _keyOfDay;
        if (key.Item1 != day)
            _keyOfDay = key = new(day, SigV4.SigningKey(secret, day, row.Region, SigV4.Service));
        string signature = SigV4.Sign(key.Item2, SigV4.StringToSign(now, scope, hash));

        var url = new Uri($"{row.Address}{path}{(query.Length > 0 ? "?" : "")}{query}", Unchanged);
        var request = new HttpRequestMessage(method, url) { Content = content };
        foreach ((string name, string value) in headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                content?.Headers.TryAddWithoutValidation(name, value);
        }

        request.Headers.TryAddWithoutValidation("User-Agent", "predastore");
        request.Headers.TryAddWithoutValidation(
            "Authorization", $"{SigV4.Algorithm} Credential={row.KeyId}/{scope}, SignedHeaders={names}, Signature={signature}");
        return request;
    }

    private static string Trimmed(string value)
        => string.Join(' ', value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static string HostOf(Uri url)
        => (url.HostNameType == UriHostNameType.IPv6 ? url.Host : url.IdnHost) + (url.IsDefaultPort ? "" : $":{url.Port}");
}
