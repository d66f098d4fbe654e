using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;

namespace Predastore.Http.Remotes;

/// <summary>Builds signed requests to a remote. Thread-safe.</summary>
public sealed class RemoteSigner
{
    private const int BucketCharsMax = 63;

    private static readonly UriCreationOptions Unchanged = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly RemoteRow _row;
    private readonly RemoteSecrets _secrets;
    private readonly TimeProvider _time;
    private readonly string _host;
    private readonly SigV4Signer _signer;

    /// <summary>For a permanent key.</summary>
    public RemoteSigner(RemoteRow row, string secret, TimeProvider time)
        : this(row, new RemoteSecrets(secret), time)
    {
    }

    internal RemoteSigner(RemoteRow row, RemoteSecrets secrets, TimeProvider time)
    {
        (_row, _secrets, _time, _host) = (row, secrets, time, HostOf(new Uri(row.Address)));
        _signer = new SigV4Signer(row.KeyId, secrets.Key, row.Region);
    }

    /// <param name="method">The method.</param>
    /// <param name="path">Already percent-encoded. It is sent unchanged.</param>
    /// <param name="query">Sorted and encoded.</param>
    /// <param name="more">Further headers to sign, with names in lower case.</param>
    /// <param name="payload">The value of <c>x-amz-content-sha256</c>.</param>
    /// <param name="content">The body. It gets the headers that describe a body.</param>
    public HttpRequestMessage Sign(
        HttpMethod method, string path, string query, IEnumerable<(string Name, string Value)> more, string payload,
        HttpContent? content = null) => Sign(method, _host, path, query, more, payload, content);

    /// <summary>Uses a virtual-hosted-style URL if the remote is configured for it.</summary>
    internal HttpRequestMessage Sign(HttpMethod method, RemoteCall call, string payload, HttpContent? content = null)
    {
        (string host, string path) = _row.VirtualHost && call.Bucket is { } bucket && FitsHostName(bucket)
            ? ($"{bucket}.{_host}", call.Path[(1 + bucket.Length)..])
            : (_host, call.Path);
        return Sign(method, host, path.Length > 0 ? path : "/", call.QueryText, call.Headers, payload, content);
    }

    private static string HostOf(Uri url)
        => (url.HostNameType == UriHostNameType.IPv6 ? url.Host : url.IdnHost) + (url.IsDefaultPort ? "" : $":{url.Port}");

    // Other buckets use path-style URLs, as in the AWS SDKs. A wildcard certificate does not cover a name with more dots.
    private bool FitsHostName(string bucket) => bucket.Length <= BucketCharsMax
        && (_row.IsPlain || !bucket.Contains('.'))
        && bucket.Split('.').All(label => label is [not '-', ..] and [.., not '-']
            && label.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-'));

    private IEnumerable<(string Name, string Value)> OwnHeaders()
    {
        if (_secrets.SessionToken.Length > 0)
            yield return ("x-amz-security-token", _secrets.SessionToken);
        if (_row.RequesterPays)
            yield return ("x-amz-request-payer", "requester");
    }

    private HttpRequestMessage Sign(
        HttpMethod method, string host, string path, string query, IEnumerable<(string Name, string Value)> more, string payload,
        HttpContent? content)
    {
        var url = new Uri($"{(_row.IsPlain ? "http" : "https")}://{host}{path}{(query.Length > 0 ? "?" : "")}{query}", Unchanged);
        var request = new HttpRequestMessage(method, url) { Content = content };
        _signer.Sign(request, host, path, query, payload, _time.GetUtcNow(), more.Concat(OwnHeaders()));

        // With HTTPS, only the CONNECT carries the proxy credentials. Inside the tunnel they would reach the store.
        if (_row.IsPlain && _secrets.ProxyCredentials.Length > 0)
            request.Headers.TryAddWithoutValidation("Proxy-Authorization", ProxyRoute.AuthorizationOf(_secrets.ProxyCredentials));
        request.Headers.TryAddWithoutValidation("User-Agent", "predastore");
        return request;
    }
}
