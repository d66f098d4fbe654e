using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Auth;

/// <summary>
/// Decides who sent a request, before any other code looks at it. It refuses everything that it does not understand. Thread-safe.
/// </summary>
/// <param name="accounts">Who exists.</param>
/// <param name="region">This cluster's region.</param>
/// <param name="clock">For the window of 15 minutes.</param>
/// <param name="strictRegion">
/// True to refuse signatures for another region. They prove the key all the same, and a presigned URL cannot be signed again.
/// </param>
public sealed partial class Authenticator(FixedAccounts accounts, string region, TimeProvider clock, bool strictRegion = false)
{
    /// <summary>Largest difference between the clocks of client and server.</summary>
    public static readonly TimeSpan SkewMax = TimeSpan.FromMinutes(15);

    private const string CredentialField = "Credential=";

    private static readonly Account Nobody = new("", "", "");

    // An unknown id costs as much work as a wrong signature, so that the response time does not reveal which ids exist.
    private static readonly AccessKey UnknownKey = new("", "an unknown key is checked against this", Nobody);

    private readonly SigningKeyCache _signingKeys = new();

    /// <summary>Authenticates.</summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="target">As on the wire.</param>
    /// <param name="headers">As they came, one character per byte.</param>
    /// <param name="anyRegion">True for requests that need not name the region (ListBuckets).</param>
    /// <param name="hostBucket">The bucket that the host names; "" if the path does.</param>
    /// <param name="caller">The key that <see cref="KeyNamed"/> names, if it is none of the accounts given.</param>
    /// <exception cref="S3Exception">The request is refused.</exception>
    public AuthResult Authenticate(
        string method, RawTarget target, IHeaderDictionary headers, bool anyRegion = false, string hostBucket = "", AccessKey? caller = null)
    {
        bool inHeader = headers.ContainsKey("Authorization");
        bool inQuery = IsPresigned(target);
        bool inQueryV2 = IsPresignedV2(target);
        if ((inHeader || inQueryV2) && inQuery || (inHeader && inQueryV2))
            throw S3Error.InvalidArgument.With("ArgumentName", "Authorization",
                "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query string parameter or the Authorization header should be specified");
        if (inQuery)
            return Presigned(method, target, headers, anyRegion, caller);
        if (inHeader)
            return Header(method, target, headers, anyRegion, caller);
        if (inQueryV2)
            return PresignedV2(method, target, headers, hostBucket, caller);
        return AnonymousResult(headers);
    }

    /// <summary>Id of the access key that a request says it is signed with; null if it names none that could be one.</summary>
    public static string? KeyNamed(RawTarget target, IHeaderDictionary headers)
    {
        string header = headers.Authorization.ToString();
        int at = header.IndexOf(CredentialField, StringComparison.Ordinal);
        string? credential = at < 0 ? target["X-Amz-Credential"] : header[(at + CredentialField.Length)..].Split(',', 2)[0].Trim();
        return credential is null ? SigV2.InHeader(headers)?.Id ?? target[SigV2.AccessKeyId]
            : CredentialScope.TryParse(credential, out CredentialScope scope) ? scope.AccessKeyId : null;
    }

    private static bool IsPresigned(RawTarget target) => target.Has("X-Amz-Algorithm") || target.Has("X-Amz-Credential") || target.Has("X-Amz-Signature");

    private static bool IsPresignedV2(RawTarget target) => target.Has(SigV2.AccessKeyId) || target.Has(SigV2.Signature);

    private AccessKey? FindKey(string id, AccessKey? caller) => caller?.Id == id ? caller : accounts.FindKey(id);

    private static AuthResult AnonymousResult(IHeaderDictionary headers)
    {
        string payload = headers[PayloadHeader.Name].ToString();
        if (payload.Length == 0)
            return AuthResult.Anonymous;
        PayloadMode mode = PayloadHeader.Parse(payload, out byte[]? sha256);
        // Signed chunks need the signature of the request to continue from.
        if (mode is PayloadMode.ChunkedSigned or PayloadMode.ChunkedSignedTrailer)
            throw new S3Exception(S3Error.AccessDenied);
        return AuthResult.Anonymous with { Payload = mode, PayloadSha256 = sha256 };
    }

    private void CheckScope(in CredentialScope scope, string date, bool anyRegion, S3Error malformed, string service = SigV4.Service)
    {
        if (scope.Terminator != SigV4.Terminator)
            throw malformed.Because($"The credential is malformed; incorrect terminal \"{Clip(scope.Terminator)}\". This endpoint uses \"{SigV4.Terminator}\".");
        if (scope.Service != service)
            throw malformed.Because($"The credential is malformed; incorrect service \"{Clip(scope.Service)}\". This endpoint belongs to \"{service}\".");
        if (scope.Date != date)
            throw malformed.Because("The date of the credential is not the date of the request.");
        if (strictRegion && !anyRegion && scope.Region != region)
            throw malformed.With("Region", region, $"The credential is malformed; the region '{Clip(scope.Region)}' is wrong; expecting '{region}'");
    }

    /// <summary>Checks the signature of a request and answers its key.</summary>
    private (AccessKey Key, byte[] SigningKey) Verify(
        string method, RawTarget target, IHeaderDictionary headers, in CredentialScope scope, string time,
        IReadOnlyList<string> signedHeaders, string payload, string signature, AccessKey? caller)
    {
        AccessKey? known = FindKey(scope.AccessKeyId, caller);
        byte[] signingKey = _signingKeys.Get(known ?? UnknownKey, scope);
        bool matches = false;
        bool rawPlus = target.Parameters.Any(parameter => parameter.RawName.Contains('+') || parameter.RawValue.Contains('+'));
        bool nonAscii = CanonicalRequest.HasNonAscii(headers, signedHeaders);
        bool repeats = target.Parameters.Any(parameter => target.Repeats(parameter.Name));
        string sentHost = headers.Host.ToString();
        foreach (string host in SignedHost.Readings(sentHost))
        {
            foreach (char plus in rawPlus ? PlusReadings(target) : "+")
            {
                for (int order = 0; order <= (repeats ? 1 : 0); order++)
                {
                    string request = CanonicalRequest.Text(method, target, headers, signedHeaders, payload, plus, host, sortsValues: order == 0);
                    matches |= IsSigned(request, scope);
                    if (signedHeaders.Contains("connection"))
                        matches |= IsSigned(CanonicalRequest.CapitalizeConnection(request), scope);
                }
            }

            // Only a right signature ends this early: a wrong one costs what an unknown key does.
            if (matches)
                break;
        }

        if (known is not null && matches)
            return (known, signingKey);
        string text = CanonicalRequest.Text(method, target, headers, signedHeaders, payload, '+', sentHost);
        S3Exception refusal = Refusal(
            known, scope.AccessKeyId, signature, SigV4.StringToSign(time, scope.Scope, CanonicalRequest.Hash(text, headersAsUtf8: false)), text);
        string missing = string.Join(", ", signedHeaders.Where(name => !headers.ContainsKey(name)));
        throw known is null || missing.Length == 0
            ? refusal
            : new S3Exception(
                refusal.Error with { Message = "The signature covers headers that are missing from the request: "
                    + $"{Clip(missing)}. Send them as they were signed." },
                refusal.Details);

        bool IsSigned(string request, in CredentialScope of)
        {
            bool found = false;
            for (int utf8 = 0; utf8 <= (nonAscii ? 1 : 0); utf8++)
            {
                string hash = CanonicalRequest.Hash(request, headersAsUtf8: utf8 == 1);
                found |= SigV4.FixedTimeEquals(SigV4.Sign(signingKey, SigV4.StringToSign(time, of.Scope, hash)), signature);
            }

            return found;
        }
    }

    // A raw '+' is stored as a space. So the holder of a URL could otherwise turn image/svg%2Bxml into a type that nobody signed.
    private static string PlusReadings(RawTarget target)
        => target.Parameters.Any(one => QueryNames.IsContentHeader(one.Name) && one.RawValue.Contains('+')) ? " " : "+ ";

    // What the server signed is what a client compares its own with to find the difference. It is written for an unknown
    // key, too, and thrown away: both refusals take as long.
    private static S3Exception Refusal(AccessKey? known, string accessKeyId, string signature, string stringToSign, string? canonicalRequest = null)
    {
        var details = new List<KeyValuePair<string, string>>
        {
            new("AWSAccessKeyId", Clip(accessKeyId)), new("StringToSign", Printable(stringToSign)), new("SignatureProvided", Clip(signature)),
        };
        if (canonicalRequest is not null)
            details.Add(new("CanonicalRequest", Printable(canonicalRequest)));
        return known is null
            ? S3Error.InvalidAccessKeyId.With("AWSAccessKeyId", Clip(accessKeyId), AdviceFor(accessKeyId))
            : new S3Exception(S3Error.SignatureDoesNotMatch, details);
    }

    private static string? AdviceFor(string unknownKeyId) => unknownKeyId == "minioadmin"
        ? $"{S3Error.InvalidAccessKeyId.Message} Predastore has no default key. "
            + "To choose the root key, start 's3d server' with MINIO_ROOT_USER and MINIO_ROOT_PASSWORD."
        : null;

    // XML cannot carry control characters, and an error document that cannot be parsed says nothing. Clients log it, so it
    // has no session token and no encryption key.
    private static string Printable(string text)
        => string.Concat(HeaderText.FromWire(SecretText.HideInSigned(text))
            .Select(c => char.IsControl(c) && c != '\n' ? '?' : c));

    /// <summary>
    /// Every header that changes what a request means must be signed: somebody who only has a presigned URL could otherwise add
    /// an ACL, tags, metadata or a copy source to it, or turn a delete into a forced one.
    /// </summary>
    private static void CheckSignedHeaders(IHeaderDictionary headers, IReadOnlyList<string> signedHeaders)
    {
        if (!signedHeaders.Contains("host"))
            throw NotSigned("host");
        foreach (KeyValuePair<string, Microsoft.Extensions.Primitives.StringValues> header in headers)
        {
            bool changesMeaning = header.Key.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                || header.Key.Equals(RequestHeaders.ForceDelete, StringComparison.OrdinalIgnoreCase);
            if (!changesMeaning
                || header.Key.Equals(PayloadHeader.Name, StringComparison.OrdinalIgnoreCase)
                || signedHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase))
                continue;
            throw NotSigned(header.Key.ToLowerInvariant());
        }
    }

    private static S3Exception NotSigned(string header) => S3Error.AccessDenied.With(
        "HeadersNotSigned", header, "There were headers present in the request which were not signed");

    private static bool TryParseTime(string text, out DateTimeOffset time)
        => DateTimeOffset.TryParseExact(text, SigV4.TimeFormat, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out time);

    private static S3Exception Expired(DateTimeOffset at, DateTimeOffset now) => new(
        S3Error.AccessDenied with { Message = "Request has expired" }, [new("Expires", Iso(at)), new("ServerTime", Iso(now))]);

    private static string Iso(DateTimeOffset time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static S3Exception Unsupported() => S3Error.InvalidRequest.Because(
        $"The authorization mechanism you have provided is not supported. Please use {SigV4.Algorithm}. Only requests to buckets and objects may have a signature of version 2.");

    private static ChunkSigner? Chunks(PayloadMode mode, byte[] signingKey, string time, in CredentialScope scope, string seed)
        => mode is PayloadMode.ChunkedSigned or PayloadMode.ChunkedSignedTrailer
            ? new ChunkSigner(signingKey, time, scope.Scope, seed)
            : null;

    private static string Clip(string text) => text.Length <= 64 ? text : text[..64];
}
