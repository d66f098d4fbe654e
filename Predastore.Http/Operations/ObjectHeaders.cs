using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>Headers that describe an object, from a request into rows and back.</summary>
internal static class ObjectHeaders
{
    private const string MetaPrefix = "x-amz-meta-";
    private const int MetadataBytesMax = 2048;
    private const string ChunkedToken = "aws-chunked";

    /// <summary>What the client says of the object besides its bytes.</summary>
    /// <exception cref="S3Exception">MetadataTooLarge, InvalidStorageClass, InvalidArgument.</exception>
    public static Attributes Attributes(S3Request request)
    {
        var attributes = new Attributes
        {
            ContentType = request.CheckedHeader("Content-Type"),
            CacheControl = request.CheckedHeader("Cache-Control"),
            ContentDisposition = request.CheckedHeader("Content-Disposition"),
            ContentEncoding = WithoutChunked(request.CheckedHeader("Content-Encoding")),
            ContentLanguage = request.CheckedHeader("Content-Language"),
            Expires = request.CheckedHeader("Expires"),
            StorageClass = request.Header("x-amz-storage-class") ?? "",
            WebsiteRedirect = RedirectLocation.Checked(request.CheckedHeader("x-amz-website-redirect-location")),
            SseS3 = ServerSideEncryption.RecordsSseS3(request),
        };
        WantedAccess access = AccessHeaders.Read(request);
        (attributes.Acl, attributes.Grants) = (access.Canned, access.Grants);
        if (attributes.StorageClass.Length > 0 && !StorageClasses.All.Contains(attributes.StorageClass))
            throw new S3Exception(S3Error.InvalidStorageClass);
        int bytes = 0;
        foreach ((string name, var values) in request.Headers)
        {
            if (!name.StartsWith(MetaPrefix, StringComparison.OrdinalIgnoreCase))
                continue;
            var pair = new Pair { Name = name[MetaPrefix.Length..].ToLowerInvariant(), Value = string.Join(",", values.ToArray()) };
            HeaderText.Check(name, pair.Value);
            bytes += pair.Name.Length + pair.Value.Length;
            attributes.UserMetadata.Add(pair);
        }

        if (bytes > MetadataBytesMax)
            throw new S3Exception(S3Error.MetadataTooLarge);
        return attributes;
    }

    /// <summary>Retention and legal hold asked for with a write.</summary>
    public static (Retention? Retention, bool? LegalHold) Lock(S3Request request)
    {
        string? mode = request.Header("x-amz-object-lock-mode");
        string? until = request.Header("x-amz-object-lock-retain-until-date");
        string? hold = request.Header("x-amz-object-lock-legal-hold");
        if (mode is null != until is null)
            throw S3Error.InvalidArgument.Because("x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied");
        if (hold is not (null or "ON" or "OFF"))
            throw S3Error.InvalidArgument.Because("Legal Hold must be either of 'ON' or 'OFF'");
        bool? held = hold is null ? null : hold == "ON";
        if (mode is null)
            return (null, held);
        if (!HttpDate.TryParseIso(until, out long untilMs))
            throw S3Error.InvalidArgument.Because("The retain until date must be provided in ISO 8601 format");
        return (new Retention
        {
            Mode = LockModes.Parse(mode) ?? throw S3Error.InvalidArgument.Because("Unknown wormMode directive."),
            UntilMs = untilMs,
        }, held);
    }

    /// <summary>Conditions of a write, decided when it is applied; null for none.</summary>
    public static Preconditions? WriteConditions(S3Request request)
    {
        string? match = request.Header("If-Match");
        string? noneMatch = request.Header("If-None-Match");
        if (match is null && noneMatch is null)
            return null;
        if (match is not null && noneMatch is not null)
            throw S3Error.NotImplemented.Because("A header you provided implies functionality that is not implemented.");
        var conditions = new Preconditions { IfNoneMatchAny = noneMatch == "*" };
        if (noneMatch is not (null or "*"))
            conditions.IfNoneMatch.AddRange(ETags.ParseList(noneMatch));
        if (match is not null)
            conditions.IfMatch.AddRange(ETags.ParseList(match));
        return conditions;
    }

    /// <summary>Applies the <c>response-</c> parameters of an upload to its own response. They are not stored.</summary>
    public static void WriteOverrides(S3Request request)
    {
        foreach (QueryParameter parameter in request.Target.Parameters)
        {
            if (QueryNames.IsOverride(parameter.Name))
                request.Response.Headers[parameter.Name[QueryNames.OverridePrefix.Length..]] = Override(request, parameter.Name);
        }
    }

    /// <summary>Writes everything that is known of a version. Tags and locks need rights of their own.</summary>
    public static void Write(S3Request request, BucketRow bucket, VersionRow version)
    {
        var headers = request.Response.Headers;
        Attributes attributes = version.Attributes ?? new Attributes();
        request.Response.ContentType = Override(request, "response-content-type")
            ?? (attributes.ContentType.Length > 0 ? attributes.ContentType : "binary/octet-stream");
        Set("Cache-Control", Override(request, "response-cache-control") ?? attributes.CacheControl);
        Set("Content-Disposition", Override(request, "response-content-disposition") ?? attributes.ContentDisposition);
        Set("Content-Encoding", Override(request, "response-content-encoding") ?? attributes.ContentEncoding);
        Set("Content-Language", Override(request, "response-content-language") ?? attributes.ContentLanguage);
        Set("Expires", Override(request, "response-expires") ?? attributes.Expires);
        Set("x-amz-website-redirect-location", attributes.WebsiteRedirect);
        if (attributes.StorageClass is { Length: > 0 } and not "STANDARD")
            Set("x-amz-storage-class", attributes.StorageClass);
        foreach (Pair pair in attributes.UserMetadata)
            headers[MetaPrefix + pair.Name] = pair.Value;
        if (version.Tags.Count > 0 && May(request.VersionId.Length > 0 ? "s3:GetObjectVersionTagging" : "s3:GetObjectTagging"))
            Set("x-amz-tagging-count", version.Tags.Count.ToString(CultureInfo.InvariantCulture));
        headers.ETag = ETags.Quote(version.Etag);
        headers.LastModified = HttpDate.Format(version.ModifiedMs);
        headers.AcceptRanges = "bytes";
        ServerSideEncryption.Write(request, version.InnerSeal);

        // Else SDKs take the ETag for an MD5, and refuse the download.
        if (version is { OldKmsKey.Length: > 0, InnerSeal: null })
            (request.Response.Headers[KmsHeaders.Method], request.Response.Headers[KeyName.Header]) = (KmsHeaders.Kms, version.OldKmsKey);
        BucketLifecycle.WriteExpiry(request, bucket, version);
        WriteVersionId(request, bucket, version);
        if (version.Retention is { Mode: not LockMode.LockNone } retention && May("s3:GetObjectRetention"))
        {
            Set("x-amz-object-lock-mode", LockModes.Name(retention.Mode));
            Set("x-amz-object-lock-retain-until-date", HttpDate.FormatIsoExact(retention.UntilMs));
        }

        if ((version.LegalHold || version.LegalHoldKnown) && May("s3:GetObjectLegalHold"))
            Set("x-amz-object-lock-legal-hold", version.LegalHold ? "ON" : "OFF");

        bool May(string action) => Access.May(request, new Subject(bucket, request.Key, version, request.VersionId), action);

        void Set(string name, string value)
        {
            if (value.Length > 0)
                headers[name] = value;
        }
    }

    /// <summary>The object's URL, for who asks as this client does.</summary>
    public static string Url(S3Request request)
    {
        HttpRequest http = request.Http.Request;
        return $"{http.Scheme}://{http.Host}/{(request.Name.VirtualHost ? "" : request.Bucket + "/")}{PercentCoding.Encode(request.Key, keepSlash: true)}";
    }

    /// <summary>The version id, where the bucket has ever had versions.</summary>
    public static void WriteVersionId(S3Request request, BucketRow bucket, VersionRow version)
    {
        // Some clients send the id back with their next read, and a bucket alias takes none.
        if (bucket.Versioning != Versioning.Off && request.Alias is null)
            request.Response.Headers["x-amz-version-id"] = VersionId.Format(version);
    }

    /// <summary>The version id of what was just written; S3 says nothing of a null version here.</summary>
    public static void WriteNewVersionId(S3Request request, VersionRow version)
    {
        if (!version.IsNull)
            request.Response.Headers["x-amz-version-id"] = VersionId.Format(version);
    }

    /// <summary>The checksum of a version.</summary>
    public static void WriteChecksum(S3Request request, Checksum? checksum, uint parts)
    {
        if (checksum is null || ChecksumHash.BytesOf(checksum.Algorithm) == 0)
            return;
        request.Response.Headers[ChecksumNames.Header(checksum.Algorithm)] = ChecksumNames.Text(checksum, parts);
        request.Response.Headers["x-amz-checksum-type"] = ChecksumNames.Name(checksum.Type);
    }

    private static string? Override(S3Request request, string parameter)
    {
        if (request.Query(parameter) is not { } value)
            return null;
        if (request.Auth.Mode == AuthMode.Anonymous)
            throw S3Error.InvalidRequest.Because("Request specific response headers cannot be used for anonymous GET requests.");
        string text = HeaderText.ToWire(value);
        HeaderText.Check(parameter, text);
        return text;
    }

    // Remove aws-chunked, because it describes the request body and not the object. Keep the rest unchanged.
    private static string WithoutChunked(string encoding) => !encoding.Contains(ChunkedToken, StringComparison.OrdinalIgnoreCase)
        ? encoding
        : string.Join(", ", encoding.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(token => !token.Equals(ChunkedToken, StringComparison.OrdinalIgnoreCase)));
}
