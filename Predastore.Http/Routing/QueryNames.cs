using System.Collections.Frozen;
using Predastore.Http.Protocol;

namespace Predastore.Http.Routing;

/// <summary>
/// The names that may stand in a query besides the sub-resource. S3 gets new sub-resources all the time: a request with a name that is not known
/// may be one of them, and must not be carried out as the plain request without it. Source: botocore's model of S3; object annotations from the
/// Amazon S3 API reference.
/// </summary>
internal static class QueryNames
{
    public const string OverridePrefix = "response-";

    private const string VersionId = "versionId";

    // Of requests that change something: each takes its own and nothing else.
    private static readonly FrozenDictionary<S3Operation, string[]> OfChanges = new Dictionary<S3Operation, string[]>
    {
        [S3Operation.DeleteObject] = [VersionId],
        [S3Operation.PutObjectTagging] = [VersionId],
        [S3Operation.DeleteObjectTagging] = [VersionId],
        [S3Operation.PutObjectAcl] = [VersionId],
        [S3Operation.PutObjectRetention] = [VersionId],
        [S3Operation.PutObjectLegalHold] = [VersionId],
        [S3Operation.UploadPart] = ["partNumber"],
        [S3Operation.UploadPartCopy] = ["partNumber"],
        [S3Operation.BucketSubresource] = ["id"],
        [S3Operation.UntagResource] = [ControlCalls.TagKeys],
    }.ToFrozenDictionary();

    // Of requests that read, all together: a listing may well get the marker of the other listing.
    private static readonly FrozenSet<string> OfReads = new[]
    {
        "annotation-prefix", "annotationName", "bucket-region", "continuation-token", "delimiter", "encoding-type", "fetch-owner", "id", "key-marker",
        "marker", "max-annotation-results", "max-buckets", "max-directory-buckets", "max-keys", "max-parts", "max-uploads", "part-number-marker",
        "partNumber", "prefix", "response-cache-control", "response-content-disposition", "response-content-encoding", "response-content-language",
        "response-content-type", "response-expires", "start-after", "suffix", "upload-id-marker", "version-id-marker", VersionId,
    }.ToFrozenSet(StringComparer.Ordinal);

    private static readonly FrozenSet<string> OfVersion2 = new[] { "AWSAccessKeyId", "Signature", "Expires", "content-type", "content-md5" }
        .ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenSet<string> ContentHeaders = new[]
    {
        "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-MD5", "Content-Type",
    }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>True for a standard header that a presigned URL of version 4 may have in its query.</summary>
    public static bool IsContentHeader(string name) => ContentHeaders.Contains(name);

    /// <summary>True for a name such as <c>response-content-type</c>, which sets a header of the response.</summary>
    public static bool IsOverride(string name)
        => name.StartsWith(OverridePrefix, StringComparison.Ordinal) && OfReads.Contains(name);

    /// <summary>Refuses names that are not known.</summary>
    /// <param name="route">What the request would be without them.</param>
    /// <param name="target">The request's.</param>
    /// <param name="isProgram">
    /// True if a program signed the whole query. A link may have anything behind its question mark, as in <c>photo.jpg?download</c>, and still mean
    /// the object.
    /// </param>
    /// <exception cref="S3Exception">NotImplemented.</exception>
    public static void Check(Route route, RawTarget target, bool isProgram)
    {
        if (route.Method == "OPTIONS")
            return;
        bool reads = route.Method is "GET" or "HEAD";
        bool version2 = target.Has("AWSAccessKeyId");
        foreach (QueryParameter parameter in target.Parameters)
        {
            string name = parameter.Name;

            // x-id, the headers of presigned requests, and what clients want to find in a log: S3 promises to ignore them all.
            if (name == route.Subresource || name.StartsWith("x-", StringComparison.OrdinalIgnoreCase) || (version2 && OfVersion2.Contains(name)))
                continue;
            if ((IsContentHeader(name) && target.Has("X-Amz-Signature"))
                || (route.Operation is S3Operation.PutObject or S3Operation.UploadPart && IsOverride(name)))
                continue;
            bool known = reads
                ? OfReads.Contains(name) || !isProgram || !LooksLikeSubresource(parameter)
                : OfChanges.TryGetValue(route.Operation, out string[]? own) && own.Contains(name);
            if (known)
                continue;
            throw name == VersionId && route.Scope == RouteScope.Object
                ? S3Error.InvalidArgument.With("ArgumentName", VersionId, "This operation does not accept a version-id.")
                : S3Error.NotImplemented.With("ArgumentName", name,
                    $"The query parameter '{name}' is not implemented for this request. Nothing was changed.");
        }
    }

    // Programs name a sub-resource without a value; a number there keeps caches from answering.
    private static bool LooksLikeSubresource(QueryParameter parameter)
        => parameter.Value.Length == 0 && !parameter.Name.All(char.IsAsciiDigit);
}
