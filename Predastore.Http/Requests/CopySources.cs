using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;

namespace Predastore.Http.Requests;

/// <summary>The <c>x-amz-copy-source</c> header: <c>[/]bucket/key[?versionId=id]</c>, percent-encoded once.</summary>
internal static class CopySources
{
    /// <summary>Opens the source, if the caller may read it and its conditions hold.</summary>
    public static async Task<IObjectReader> OpenAsync(S3Request request)
    {
        (string bucket, string key, string versionId) = Of(request);
        IObjectReader source = await request.Store.OpenAsync(
            new GetVersion { Bucket = bucket, Key = key, VersionId = versionId }, request.Cancel);
        try
        {
            Require(request, source.Version, key, versionId);
            return source;
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    /// <summary>Says which version of the source it is.</summary>
    public static void WriteVersionId(S3Request request, IObjectReader source)
    {
        if (source.Version.Bucket.Versioning != Versioning.Off)
            request.Response.Headers["x-amz-copy-source-version-id"] = VersionId.Format(source.Version.Version);
    }

    /// <summary>Reads the header's text. An escaped question mark belongs to the key.</summary>
    /// <exception cref="S3Exception">InvalidArgument, KeyTooLongError.</exception>
    public static (string Bucket, string Key, string VersionId) Parse(string header)
    {
        string path = header;
        string versionId = "";
        int at = header.IndexOf("?versionId=", StringComparison.Ordinal);
        if (at >= 0)
        {
            (path, versionId) = (header[..at], header[(at + "?versionId=".Length)..]);
            if (versionId.Length == 0)
                throw S3Request.EmptyVersionId();
        }

        if (!PercentCoding.TryDecode(path, plusIsSpace: false, out string decoded))
            throw Wrong();
        decoded = decoded.TrimStart('/');
        int slash = decoded.IndexOf('/');
        if (slash <= 0 || slash == decoded.Length - 1)
            throw Wrong();
        string key = decoded[(slash + 1)..];
        ResourceName.CheckKey(key);
        return (decoded[..slash], key, versionId);
    }

    /// <summary>Denies unless the caller may read the tags of the source.</summary>
    public static void RequireTags(S3Request request, QueryResult source)
    {
        bool isNamed = Of(request).VersionId.Length > 0;
        string versionId = isNamed ? VersionId.Format(source.Version) : "";
        Access.Require(
            request, new Subject(source.Bucket, source.Version.Key, source.Version, versionId) { Alias = request.SourceAlias },
            isNamed ? "s3:GetObjectVersionTagging" : "s3:GetObjectTagging");
    }

    /// <summary>The source of a copy, as it is read and as policies see it.</summary>
    public static (string Bucket, string Key, string VersionId) Of(S3Request request)
    {
        (string bucket, string key, string id) = Parse(HeaderText.FromWire(request.Header(Routes.CopySource) ?? throw Wrong()));
        return (request.SourceAlias?.Bucket?.Name ?? bucket, request.CopySourceKey ?? key, id);
    }

    /// <summary>As <see cref="Of"/>; null for an invalid header, which the copy refuses after its permission check.</summary>
    public static (string Bucket, string Key, string VersionId)? Find(S3Request request)
    {
        try
        {
            return Of(request);
        }
        catch (S3Exception)
        {
            return null;
        }
    }

    private static void Require(S3Request request, QueryResult found, string key, string versionId)
    {
        if (found.Code != ResultCode.ResultOk && found.Bucket is { } bucket)
            Access.RequireToMiss(request, bucket, key, versionId, isSource: true);
        if (found.Code == ResultCode.ResultMethodNotAllowed)
            throw S3Error.InvalidRequest.Because(
                "The source of a copy request may not specifically refer to a delete marker by version id.");
        StoreResults.Require(found.Code, found.Message);
        Access.Require(
            request, new Subject(found.Bucket, key, found.Version, versionId) { Alias = request.SourceAlias },
            versionId.Length > 0 ? "s3:GetObjectVersion" : "s3:GetObject");
        Access.RequireExpectedSourceOwner(request, found.Bucket);
        var conditions = new ReadConditions(
            request.Header("x-amz-copy-source-if-match"), request.Header("x-amz-copy-source-if-none-match"),
            request.Header("x-amz-copy-source-if-modified-since"), request.Header("x-amz-copy-source-if-unmodified-since"));
        long now = request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (conditions.Evaluate(found.Version.Etag, found.Version.ModifiedMs, now) != ConditionOutcome.Proceed)
            throw new S3Exception(S3Error.PreconditionFailed);
    }

    /// <summary>
    /// The source was written over while it was copied. The next try copies what is there now, and SDKs make it by
    /// themselves.
    /// </summary>
    public static S3Exception Changed() => S3Error.SlowDown.Because("The source changed while it was copied. Try again.");

    private static S3Exception Wrong() => S3Error.InvalidArgument.With(
        "ArgumentName", Routes.CopySource, "Copy Source must mention the source bucket and key: sourcebucket/sourcekey");
}
