using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>GET and HEAD object: conditions, then the range, then the first bytes, and only then a status.</summary>
internal static class GetObject
{
    public static async Task RunAsync(S3Request request)
    {
        bool head = HttpMethods.IsHead(request.Http.Request.Method);
        uint part = PartNumber(request);
        await using IObjectReader reader = await request.Store.OpenAsync(QueryOf(request, part), request.Cancel);
        QueryResult found = reader.Version;
        RequireFound(request, found);
        VersionRow version = found.Version;
        Access.Require(request, found.Bucket, version);
        if (request.Instead?.Invoke(version) == true)
            return;
        using OpenSeal? seal = await Seals.OpenAsync(request, version.InnerSeal);
        reader.Key = seal?.Key;

        HttpResponse response = request.Response;
        if (NotModified(request, version))
        {
            WriteNotModified(request, found.Bucket, version);
            return;
        }

        (long offset, long length, bool partial) = Range(request, found, part);
        if (!head && length > 0)
            await reader.StartAsync(offset, length, request.Cancel);
        ObjectHeaders.Write(request, found.Bucket, version);
        BucketReplication.WriteStatus(request, found);
        ListenBucket.TellRead(request, found.Bucket, version);
        if (part > 0 && version.Parts > 0)
            response.Headers["x-amz-mp-parts-count"] = version.Parts.ToString(CultureInfo.InvariantCulture);
        WriteChecksum(request, found, part, partial);
        if (partial)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = string.Create(
                CultureInfo.InvariantCulture, $"bytes {offset}-{offset + length - 1}/{version.Size}");
        }

        response.ContentLength = length;
        if (head || length == 0)
            return;

        // Kestrel copies a second time what is written before the response has started.
        await response.StartAsync(request.Cancel);
        await reader.CopyToAsync(AverageRateWriter.Of(response), request.Cancel);
    }

    /// <summary>Throws the error of a version that cannot be read, with the headers that go with it.</summary>
    public static void RequireFound(S3Request request, QueryResult found)
    {
        if (found.Code == ResultCode.ResultOk)
            return;
        if (found.Bucket is { } bucket)
            Access.RequireToMiss(request, bucket, request.Key, request.VersionId);
        if (found.Code == ResultCode.ResultNoSuchKey)
            request.Response.Headers["x-amz-delete-marker"] = "false";
        if (found.Version is { DeleteMarker: true } marker)
        {
            request.Response.Headers["x-amz-delete-marker"] = "true";
            request.Response.Headers["x-amz-version-id"] = VersionId.Format(marker);
            if (found.Code == ResultCode.ResultMethodNotAllowed)
                request.Response.Headers.LastModified = HttpDate.Format(marker.ModifiedMs);
            if (request.Route.Method is "PUT" or "DELETE")
                throw S3Error.MethodNotAllowed.With("ResourceType", "DeleteMarker");
        }

        throw StoreResults.ErrorOf(found.Code, found.Message);
    }

    // Reading the rows of 64 parts would cost more than a small range or a HEAD. With If-Range the response may be the whole object.
    private static GetVersion QueryOf(S3Request request, uint part)
    {
        var query = new GetVersion { Bucket = request.Bucket, Key = request.Key, VersionId = request.VersionId, PartNumber = part };
        if (HttpMethods.IsHead(request.Http.Request.Method) && request.Store.FeatureLevel >= Feature.PartsOfRange)
            query.LastByte = 0;
        if (query.HasLastByte || request.Header("If-Range") is not null || !ByteRange.TryParse(request.Header("Range"), out ByteRange range))
            return query;
        query.Offset = (ulong)(range.First ?? 0);
        if (range.Suffix is { } suffix)
            query.Suffix = (ulong)suffix;
        if (range.Last is { } last && request.Store.FeatureLevel >= Feature.PartsOfRange)
            query.LastByte = (ulong)last;
        return query;
    }

    // Send the checksum of the whole object or of the requested part. There is none for a range.
    private static void WriteChecksum(S3Request request, QueryResult found, uint part, bool partial)
    {
        if (!string.Equals(request.Header("x-amz-checksum-mode"), "ENABLED", StringComparison.OrdinalIgnoreCase))
            return;
        VersionRow version = found.Version;
        if (part > 0 && found.Parts.FirstOrDefault()?.Row.Checksum is { } one)
            ObjectHeaders.WriteChecksum(request, new Checksum(one) { Type = version.Checksum?.Type ?? one.Type }, 0);
        else if (!partial || (part > 0 && version.Parts == 0))
            ObjectHeaders.WriteChecksum(request, version.Checksum, version.Parts);
    }

    private static uint PartNumber(S3Request request)
    {
        if (request.Query("partNumber") is not { } text)
            return 0;
        if (request.Header("Range") is not null)
            throw S3Error.InvalidRequest.Because("Cannot specify both Range header and partNumber query parameter");
        return uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out uint part) && part is >= 1 and <= Multipart.PartsMax
            ? part
            : throw S3Error.InvalidArgument.With("ArgumentName", "partNumber");
    }

    private static bool NotModified(S3Request request, VersionRow version)
    {
        var conditions = new ReadConditions(
            request.Header("If-Match"), request.Header("If-None-Match"),
            request.Header("If-Modified-Since"), request.Header("If-Unmodified-Since"));
        return conditions.Evaluate(version.Etag, version.ModifiedMs, request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds()) switch
        {
            ConditionOutcome.Failed => throw Failed(request, version, conditions.IfMatch is not null ? "If-Match" : "If-Unmodified-Since"),
            ConditionOutcome.NotModified => true,
            _ => false,
        };
    }

    // The client learns which version there is instead. Cache-Control would let a cache keep the error in place of the object.
    private static S3Exception Failed(S3Request request, VersionRow version, string condition)
    {
        request.Response.Headers.ETag = ETags.Quote(version.Etag);
        request.Response.Headers.LastModified = HttpDate.Format(version.ModifiedMs);
        return S3Error.PreconditionFailed.With("Condition", condition);
    }

    // RFC 9110 section 15.4.5: what tells a cache how long it may go on with its copy, as the 200 would, and nothing that describes bytes.
    private static void WriteNotModified(S3Request request, BucketRow bucket, VersionRow version)
    {
        IHeaderDictionary headers = request.Response.Headers;
        HashSet<string> kept = new(headers.Keys, StringComparer.OrdinalIgnoreCase)
        {
            "Cache-Control", "Content-Location", "ETag", "Expires", "Last-Modified", "Vary", "x-amz-version-id",
        };
        ObjectHeaders.Write(request, bucket, version);
        foreach (string name in headers.Keys.Where(name => !kept.Contains(name)).ToArray())
            headers.Remove(name);
        request.Response.StatusCode = StatusCodes.Status304NotModified;
    }

    private static (long Offset, long Length, bool Partial) Range(S3Request request, QueryResult found, uint part)
    {
        VersionRow version = found.Version;
        long size = (long)version.Size;
        if (part > 0)
        {
            return found.Parts.FirstOrDefault() is { } one
                ? ((long)one.Row.Offset, (long)one.Row.Size, one.Row.Size > 0)
                : (0, size, size > 0);
        }

        if (!ByteRange.TryParse(request.Header("Range"), out ByteRange range)
            || !ReadConditions.RangeApplies(request.Header("If-Range"), version.Etag, version.ModifiedMs))
            return (0, size, false);
        if (range.TryResolve(size, out long offset, out long length))
            return (offset, length, length > 0);
        request.Response.Headers.ContentRange = string.Create(CultureInfo.InvariantCulture, $"bytes */{size}");
        throw S3Error.InvalidRange.With("ActualObjectSize", size.ToString(CultureInfo.InvariantCulture));
    }
}
