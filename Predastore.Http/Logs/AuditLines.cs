using Microsoft.AspNetCore.Http;
using Predastore.Http.Requests;

namespace Predastore.Http.Logs;

/// <summary>Decides what the audit log says of a request.</summary>
internal static class AuditLines
{
    public const string Change = "change", Deletion = "deletion", Denial = "denial";

    /// <summary>No line for a read that was allowed, one for each key of a batch of deletions, else one.</summary>
    public static AccessLine[] Of(RequestRecord request, string id)
    {
        if (KindOf(request) is not { } kind)
            return [];
        AccessLine access = request.ToLine(id);
        AccessLine line = access with
        {
            Kind = kind,
            Person = request.Caller?.Principal.Person,
            Bucket = request.IsInternal ? null : access.Bucket,
            Key = request.IsInternal ? null : access.Key,
            Operation = request.Call?.Action ?? request.Operation,
            Target = request.Call?.Target,
            VersionId = request.Request?.Target["versionId"] ?? request.Http.Response.Headers["x-amz-version-id"],
        };
        if (request.Request?.Deletions is not { Count: > 0 } deletions)
            return [line];

        // A request that failed after some deletions, or that renamed an object, also gets a line of its own.
        int done = request.Error is null ? line.Status : StatusCodes.Status204NoContent;
        AccessLine[] each = [.. deletions.Select(one => line with
        {
            Kind = one.Error?.Status == StatusCodes.Status403Forbidden ? Denial : Deletion,
            Key = one.Key, VersionId = one.VersionId, Status = one.Error?.Status ?? done, Error = one.Error?.Code,
        })];
        return request is { Error: null, Operation: not "RenameObject" } ? each : [.. each, line];
    }

    /// <summary>True if the request waits until its lines are on the disk. Uploads and denials are too many for that.</summary>
    public static bool AreDurable(AccessLine[] lines) => lines.Any(line => line is { Kind: Deletion } or { Kind: Change, Key: null });

    private static string? KindOf(RequestRecord request)
    {
        if (request.Status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
            return Denial;
        if (request.Call is { } call)
            return call.Changes ? Change : null;
        string method = request.Http.Request.Method;
        if (request.Request is null || HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method))
            return null;
        return request.Operation switch
        {
            "UploadPart" or "UploadPartCopy" or "CreateMultipartUpload" or "SelectObjectContent" => null,
            "DeleteObject" or "DeleteObjects" or "DeleteBucket" => Deletion,
            _ => Change,
        };
    }
}
