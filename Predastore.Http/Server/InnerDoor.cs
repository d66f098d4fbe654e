using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Http.Auth;
using Predastore.Http.Outbound;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>A request of S3 that came another way than by HTTP.</summary>
/// <param name="Method">As in HTTP.</param>
/// <param name="Bucket">Empty for the list of buckets.</param>
/// <param name="Key">Empty for a bucket.</param>
public sealed record InnerRequest(string Method, string Bucket = "", string Key = "")
{
    /// <summary>Parameters whose value is null are left out.</summary>
    public IReadOnlyList<(string Name, string? Value)> Query { get; init; } = [];

    /// <summary>With names in lower case. All are signed.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    public byte[] Body { get; init; } = [];

    /// <summary>True if its way here was encrypted. Policies see it as <c>aws:SecureTransport</c>.</summary>
    public bool IsSecure { get; init; }
}

/// <summary>What the gate has answered.</summary>
public sealed record InnerAnswer(int Status, IHeaderDictionary Headers, byte[] Body);

/// <summary>
/// Lets other ways in use the gate. It signs a request with a key of the cluster, and sends it through the same pipeline as
/// HTTP, so that it has the same operations, rights, limits and logs. Thread-safe.
/// </summary>
public sealed class InnerDoor
{
    private const string Host = "inner.invalid";

    private readonly Gate _gate;
    private readonly INodeHealth _health;
    private readonly RequestDelegate _serve;

    internal InnerDoor(Gate gate, INodeHealth health, RequestDelegate serve) => (_gate, _health, _serve) = (gate, health, serve);

    public bool IsReady => _health.IsReady;

    /// <summary>An access key as it is now; null if it is unknown, disabled or expired.</summary>
    /// <exception cref="Actors.Metadata.StoreException">The metadata group does not answer.</exception>
    public async Task<AccessKey?> FindKeyAsync(string id, CancellationToken cancel)
        => _gate.Identities.File.FindKey(id) ?? await _gate.Identities.ReadAsync(id, cancel);

    /// <summary>A presigned URL. Whoever uses it must send the headers of the request.</summary>
    public string Link(AccessKey key, InnerRequest request, Uri endpoint, TimeSpan validFor)
        => endpoint.GetLeftPart(UriPartial.Authority) + Sign(key, request, HeadersOf(request, endpoint.Authority), validFor);

    /// <summary>Carries a request out. The answer is held in memory, so the caller must know that it is small.</summary>
    /// <exception cref="IOException">The answer broke off.</exception>
    public async Task<InnerAnswer> SendAsync(AccessKey key, InnerRequest request, CancellationToken cancel)
    {
        HeaderDictionary headers = HeadersOf(request, Host);
        string target = Sign(key, request, headers, Authenticator.SkewMax);
        if (HttpMethods.IsPut(request.Method))
            headers.ContentLength = request.Body.Length;
        using var answer = new MemoryStream();
        using var body = new MemoryStream(request.Body, writable: false);
        var exchange = new Exchange(answer) { RequestAborted = cancel };
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Protocol = HttpProtocol.Http11,
            Scheme = request.IsSecure ? "https" : "http",
            Method = request.Method,
            RawTarget = target,
            Headers = headers,
            Body = body,
        });
        http.Features.Set<IHttpResponseFeature>(exchange);
        http.Features.Set<IHttpRequestLifetimeFeature>(exchange);
        http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(answer));
        await _serve(http);
        await http.Response.CompleteAsync();
        return exchange.IsAborted
            ? throw new IOException("The response was interrupted. A change may have been made.")
            : new InnerAnswer(exchange.StatusCode, exchange.Headers, answer.ToArray());
    }

    private static HeaderDictionary HeadersOf(InnerRequest request, string host)
    {
        var headers = new HeaderDictionary { ["host"] = host };
        foreach ((string name, string value) in request.Headers)
            headers[name] = HeaderText.ToWire(value);
        return headers;
    }

    private static string Encode(string text) => PercentCoding.Encode(text, keepSlash: false);

    private string Sign(AccessKey key, InnerRequest request, HeaderDictionary headers, TimeSpan validFor)
    {
        var signer = new SigV4Signer(key.Id, key.Secret, _gate.Region);
        string time = SigV4Signer.TimestampOf(_gate.Time.GetUtcNow());
        string[] signed = [.. headers.Keys.Order(StringComparer.Ordinal)];
        (string Name, string? Value)[] query =
        [
            .. request.Query, ("X-Amz-Algorithm", SigV4.Algorithm), ("X-Amz-Credential", signer.CredentialAt(time)),
                ("X-Amz-Date", time),
            ("X-Amz-Expires", $"{(long)validFor.TotalSeconds}"), ("X-Amz-SignedHeaders", string.Join(';', signed)),
        ];
        string target =
            $"/{Encode(request.Bucket)}{(request.Key.Length > 0 ? "/" : "")}{PercentCoding.Encode(request.Key, keepSlash: true)}?"
            + string.Join('&', query.Where(one => one.Value is not null).Select(one => $"{one.Name}={Encode(one.Value!)}"));
        string canonical = CanonicalRequest.Text(
            request.Method, RawTarget.Parse(target), headers, signed, PayloadHeader.Unsigned, '+', headers["host"].ToString());
        return $"{target}&X-Amz-Signature={signer.SignatureOf(canonical, time)}";
    }

    private sealed class Exchange(MemoryStream answer) : HttpResponseFeature, IHttpRequestLifetimeFeature
    {
        public override bool HasStarted => answer.Length > 0;

        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }
}
