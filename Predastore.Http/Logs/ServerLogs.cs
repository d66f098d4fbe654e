using System.Security.Authentication;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards.Caching;

namespace Predastore.Http.Logs;

/// <summary>Finds out whether the bucket of a request has an access log, and says what it writes of the request. Thread-safe.</summary>
/// <param name="logs">Gets the lines.</param>
/// <param name="accounts">Owners of buckets.</param>
internal sealed class ServerLogs(BucketLogs logs, Identities accounts)
{
    private const int SourcesMax = 1024;

    // A request that is refused for its signature never gets to the row of the bucket.
    private readonly BoundedCache<string, LogSource> _sources = new(SourcesMax);

    /// <summary>Where the log of the request's bucket goes; null if it has none.</summary>
    public LogSource? SourceOf(RequestRecord request)
    {
        if (request.Name.Bucket is not { Length: > 0 } name || request.Request?.Row is { Dropped: true })
            return null;
        if (request.Request is not { Row: { } row } known)
            return request.Error != S3Error.NoSuchBucket && _sources.TryGet(name, out LogSource? last) ? last : null;
        if (known.Gate.Rules.Of(row).Logging is { } target)
            return new LogSource(row, target);
        if (_sources.TryGet(name, out _))
            _sources.Remove(name);
        return null;
    }

    /// <summary>Adds what the log says of a request.</summary>
    public void Add(LogSource source, RequestRecord request, AccessLine line)
    {
        _sources.Set(source.Bucket.Name, source);
        var text = new StringBuilder();
        ServerLine first = Describe(source, request, line);
        first.Write(text);
        foreach (Deletion deletion in request.Request?.Deletions ?? [])
        {
            new ServerLine(line with { Key = deletion.Key, Status = deletion.Error?.Status ?? StatusCodes.Status204NoContent, Error = deletion.Error?.Code, Sent = 0 }, first.BucketOwner)
            {
                Operation = ServerOperations.Deletion, Requester = first.Requester, VersionId = deletion.VersionId,
                Signature = first.Signature, Cipher = first.Cipher, AuthType = first.AuthType, Host = first.Host, Tls = first.Tls,
            }.Write(text);
        }

        logs.Add(source, DateOnly.FromDateTime(line.Time.UtcDateTime), text);
    }

    private ServerLine Describe(LogSource source, RequestRecord request, AccessLine line)
    {
        HttpContext http = request.Http;
        S3Request? known = request.Request;
        ITlsHandshakeFeature? tls = http.Features.Get<ITlsHandshakeFeature>();
        return new ServerLine(line, Owners.Of(accounts, source.Bucket.Owner).CanonicalId)
        {
            Requester = request.Caller is not { } caller ? null : caller.Principal.Kind == PrincipalKind.Root ? caller.Account.CanonicalId : caller.Principal.Arn,
            Operation = request.Operation == RequestRecord.Website ? ServerOperations.OfWebsite(http.Request.Method)
                : known is not null ? ServerOperations.Of(known.Route)
                : ServerOperations.Of(http.Request.Method, request.Name),
            Request = new RequestLine(http.Request.Method, http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget, http.Request.Protocol),
            ObjectSize = known?.ObjectSize,
            TurnAroundMs = Math.Min(request.TurnAround.TotalMilliseconds, line.DurationMs),
            Referer = http.Request.Headers.Referer.ToString(),
            UserAgent = http.Request.Headers.UserAgent.ToString(),
            VersionId = VersionOf(http, known),
            Signature = known is null or { Auth.Mode: AuthMode.Anonymous } ? null : known.Auth.IsVersion2 ? "SigV2" : "SigV4",
            AuthType = known?.Auth.Mode switch { AuthMode.Header => "AuthHeader", AuthMode.Presigned => "QueryString", _ => null },
            Cipher = tls?.NegotiatedCipherSuite is { } suite ? CipherName(suite.ToString()) : null,
            Tls = tls?.Protocol switch { SslProtocols.Tls12 => "TLSv1.2", SslProtocols.Tls13 => "TLSv1.3", _ => null },
            Host = http.Request.Headers.Host.ToString(),
            NeededAcl = known?.NeededAcl == true,
        };
    }

    private static string? VersionOf(HttpContext http, S3Request? request)
        => http.Response.Headers["x-amz-version-id"].ToString() is { Length: > 0 } answered ? answered
            : request?.Query("versionId") is { } asked ? PercentCoding.Encode(asked, keepSlash: false) : null;

    // Amazon writes the names of OpenSSL: TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 is ECDHE-RSA-AES128-GCM-SHA256 there.
    private static string CipherName(string suite) => !suite.Contains("_WITH_", StringComparison.Ordinal) ? suite
        : suite["TLS_".Length..].Replace("_WITH_", "_", StringComparison.Ordinal).Replace("AES_", "AES", StringComparison.Ordinal).Replace('_', '-');
}
