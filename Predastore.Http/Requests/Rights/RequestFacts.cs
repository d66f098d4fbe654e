using System.Globalization;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections.Features;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// The condition keys of a request for one action. A header counts only for an operation that heeds it: otherwise a caller could
/// satisfy a condition with a header that changes nothing.
/// </summary>
internal sealed class RequestFacts(S3Request request, Subject on, string action) : S3Facts(on, action)
{
    private const string Header = "s3:x-amz-";

    private readonly bool _isRightToList = action.StartsWith("s3:ListBucket", StringComparison.Ordinal);

    private S3Operation Operation => request.Route.Operation;

    // These say in headers what the new object is to be. A form has turned its fields into such headers.
    private bool DescribesObject => Operation
        is S3Operation.PutObject or S3Operation.PostObject or S3Operation.CopyObject or S3Operation.CreateMultipartUpload;

    private bool CreatesObject => Operation
        is S3Operation.PutObject or S3Operation.PostObject or S3Operation.CopyObject or S3Operation.CompleteMultipartUpload
        || (Operation == S3Operation.RenameObject && On.Key == request.Key);

    // Policies take these keys as proof that a write is conditional. A list without an ETag is no condition.
    private string? IfMatch => request.Header("If-Match") is { } list && ETags.ParseList(list).Count > 0 ? list : null;

    // Any other value allows an overwrite.
    private string? IfNoneMatch => request.Header("If-None-Match") == "*" ? "*" : null;

    protected override KeyValues OfRequest(ConditionKey key) => key.Name switch
    {
        "s3:prefix" => Prefix(),
        "s3:delimiter" => IsListing ? request.Target["delimiter"] : null,
        "s3:max-keys" => MaxKeys(),
        "s3:requestobjecttag" => TagOf(ObjectTags(), key.Detail),
        "s3:requestobjecttagkeys" => NamesOf(ObjectTags()),
        "aws:requesttag" => TagOf(On.Written?.BucketTags, key.Detail),
        "aws:tagkeys" => On.Written?.RemovedTags is { } removed ? new KeyValues(removed) : NamesOf(On.Written?.BucketTags),
        "s3:locationconstraint" => On.Written?.Location,
        "s3:object-lock-mode" => On.Written?.Retention is { } retention ? ModeOf(retention) : Described("x-amz-object-lock-mode"),
        "s3:object-lock-retain-until-date" => UntilMs() is { } until ? HttpDate.FormatIso(until) : null,
        "s3:object-lock-remaining-retention-days" => UntilMs() is { } until ? Days(until) : null,
        "s3:object-lock-legal-hold"
            => On.Written?.LegalHold is { } hold ? (hold ? "ON" : "OFF") : Described("x-amz-object-lock-legal-hold"),
        "s3:if-match"
            => CreatesObject || Operation == S3Operation.DeleteObject ? IfMatch : On.Written?.IfMatch,
        "s3:if-none-match" => CreatesObject ? IfNoneMatch : null,
        "s3:objectcreationoperation" => CreatesObject ? "true" : "false",
        "s3:authtype" => AuthType(),
        "s3:signatureversion" => request.Auth.Mode == AuthMode.Anonymous ? null : request.Auth.IsVersion2 ? "AWS" : "AWS4-HMAC-SHA256",
        "s3:signatureage" => SignatureAge(),
        "s3:tlsversion" when request.Http.Request.IsHttps && UnlistedProxy.Of(request.Http) is { } proxy => proxy.Unknown,
        "s3:tlsversion" => TlsVersion(),
        "s3:x-amz-content-sha256" => request.Header("x-amz-content-sha256")
            ?? (IsPresignedV4 ? request.Query("X-Amz-Content-Sha256") ?? "UNSIGNED-PAYLOAD" : null),
        "s3:x-amz-copy-source" => CopySource(),
        "s3:x-amz-metadata-directive" => Operation == S3Operation.CopyObject ? request.Header("x-amz-metadata-directive") : null,
        "s3:x-amz-object-ownership" => request.Header("x-amz-object-ownership"),
        _ when key.Name.StartsWith(Header, StringComparison.Ordinal) => OfHeader(key),
        _ => GeneralFacts.Find(key, request.Http, request.Gate.Time, request.Gate.Region),
    };

    private bool IsListing => Operation
        is S3Operation.ListObjects or S3Operation.ListObjectsV2 or S3Operation.ListObjectVersions or S3Operation.ListMultipartUploads;

    private bool IsPresignedV4 => request.Auth is { Mode: AuthMode.Presigned, IsVersion2: false };

    private static string? ModeOf(Retention retention)
        => retention.Mode == LockMode.LockNone ? null : LockModes.Name(retention.Mode);

    private static KeyValues NamesOf(IEnumerable<Pair>? tags) => new([.. (tags ?? []).Select(tag => tag.Name)]);

    private string? Described(string header) => DescribesObject ? request.Header(header) : null;

    private string? OfHeader(ConditionKey key)
    {
        string header = key.Name["s3:".Length..];
        if (On.Written?.Headers is { } first)
            return TagOf(first, header).Single;
        bool setsAcl = Operation is S3Operation.CreateBucket or S3Operation.PutBucketAcl or S3Operation.PutObjectAcl;
        return setsAcl && S3ConditionKeys.GroupOf(key) == S3KeyGroups.Acl ? request.Header(header) : Described(header);
    }

    // To ask for one key is to list what begins with it.
    private string? Prefix() => _isRightToList && On.Key.Length > 0 ? On.Key : IsListing ? request.Target["prefix"] : null;

    private string MaxKeys()
    {
        string? text = IsListing
            ? request.Query(Operation == S3Operation.ListMultipartUploads ? "max-uploads" : "max-keys")
            : null;
        return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int asked)
            ? asked.ToString(CultureInfo.InvariantCulture)
            : "1000";
    }

    private IReadOnlyCollection<Pair> ObjectTags() => On.Written?.Tags ?? Tagging.OfHeader(Described(Tagging.Header));

    private long? UntilMs()
    {
        if (On.Written?.Retention is { } retention)
            return retention.Mode == LockMode.LockNone ? null : retention.UntilMs;
        return HttpDate.TryParseIso(Described("x-amz-object-lock-retain-until-date"), out long until) ? until : null;
    }

    private string Days(long untilMs)
    {
        long fromMs = On.Written?.AtMs ?? request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return ((long)Math.Ceiling((untilMs - fromMs) / 86_400_000d)).ToString(CultureInfo.InvariantCulture);
    }

    private string? AuthType() => request.Auth.Mode switch
    {
        AuthMode.Header => "REST-HEADER",
        AuthMode.Presigned => "REST-QUERY-STRING",
        AuthMode.Form => "POST",
        _ => null,
    };

    private string? SignatureAge()
    {
        if (request.Auth.Mode == AuthMode.Anonymous || request.Auth is { Mode: not AuthMode.Header, IsVersion2: true })
            return null;
        string? text = IsPresignedV4 ? request.Query("X-Amz-Date") : request.Header("x-amz-date") ?? request.Header("Date");
        long signedMs = 0;
        if (DateTimeOffset.TryParseExact(
            text, "yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out DateTimeOffset signed))
            signedMs = signed.ToUnixTimeMilliseconds();
        else if (text is null || !HttpDate.TryParse(text, out signedMs))
            return null;
        return (request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds() - signedMs).ToString(CultureInfo.InvariantCulture);
    }

    // A trusted proxy may say that its client came without TLS.
    private string? TlsVersion() => request.Http.Features.Get<ITlsHandshakeFeature>()?.Protocol switch
    {
        _ when !request.Http.Request.IsHttps => null,
        SslProtocols.Tls12 => "1.2",
        SslProtocols.Tls13 => "1.3",
        _ => null,
    };

    // Clients write it with and without a slash before the bucket, and percent-encoded.
    private string? CopySource()
    {
        if (Operation == S3Operation.RenameObject)
            return $"{request.Bucket}/{request.CopySourceKey}";
        if (request.Route.Header != Routes.CopySource || request.Header(Routes.CopySource) is null)
            return null;
        (string bucket, string key, _) = CopySources.Of(request);
        return $"{bucket}/{key}";
    }
}
