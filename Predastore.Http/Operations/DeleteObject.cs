using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;

namespace Predastore.Http.Operations;

/// <summary>
/// DELETE object. Deleting a missing key succeeds. A caller with write permission may hide and overwrite objects. Deleting a version for ever needs
/// another right.
/// </summary>
internal static class DeleteObject
{
    public static async Task RunAsync(S3Request request)
    {
        // A malformed version id is refused before a missing bucket.
        _ = request.VersionId;
        if (RequestHeaders.IsOn(request.Headers, RequestHeaders.ForceDelete))
            await ForceDelete.RunAsync(request);
        else if (!await request.Gate.QuickWrites.TryDeleteAsync(request, DeleteAsync))
            await DeleteAsync(request, await request.Gate.QuickWrites.AskAsync(request));
    }

    /// <summary>Checks the right, deletes and answers. <paramref name="basis"/> must still hold at the commit.</summary>
    public static async Task DeleteAsync(S3Request request, BucketRow bucket, DecidedOn? basis = null)
    {
        string versionId = request.VersionId;
        VersionRow? stored = await Access.FindTaggedAsync(request, bucket, request.Key, versionId);
        Access.Require(request, bucket, stored);
        var delete = new DeleteVersions
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            DecidedOn = basis,
            Origin = EventOrigins.IfWanted(request),
            Owner = NewObjects.WriterOf(request, bucket),
            BypassGovernance = Bypass(request, new Subject(bucket, request.Key, stored, versionId)),
        };
        delete.Items.Add(new DeleteItem
        {
            Key = request.Key,
            VersionId = versionId,
            Preconditions = Conditions(request),
        });
        CommandResult result = await request.Store.ExecuteAsync(new Command { DeleteVersions = delete }, request.Cancel);
        StoreResults.Require(result.Code, result.Message);
        DeleteResult outcome = result.Deletes[0];
        StoreResults.Require(outcome.Code);
        WriteOutcome(request, outcome);
        await request.Empty(StatusCodes.Status204NoContent);
    }

    /// <summary>Governance is bypassed only if asked for, and only by who may. Clients ask also where nothing is locked, so it is no error.</summary>
    public static bool Bypass(S3Request request, Subject on)
        => string.Equals(request.Header("x-amz-bypass-governance-retention"), "true", StringComparison.OrdinalIgnoreCase)
            && Access.Allows(request, on, "s3:BypassGovernanceRetention");

    private static void WriteOutcome(S3Request request, DeleteResult outcome)
    {
        if (outcome.DeleteMarker)
            request.Response.Headers["x-amz-delete-marker"] = "true";
        string version = outcome.MarkerVersionId.Length > 0 ? outcome.MarkerVersionId : outcome.VersionId;
        if (version.Length > 0)
            request.Response.Headers["x-amz-version-id"] = version;
    }

    /// <summary>The conditions in the headers; null for none.</summary>
    public static Preconditions? Conditions(S3Request request)
    {
        string? match = request.Header("If-Match");
        string? size = request.Header("x-amz-if-match-size");
        string? modified = request.Header("x-amz-if-match-last-modified-time");
        if (match is null && size is null && modified is null)
            return null;
        var conditions = new Preconditions();
        if (match is not null)
            conditions.IfMatch.AddRange(ETags.ParseList(match));
        if (size is not null)
        {
            conditions.IfMatchSize = ulong.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out ulong bytes)
                ? bytes
                : throw S3Error.InvalidArgument.With("ArgumentName", "x-amz-if-match-size");
        }

        if (modified is not null)
        {
            conditions.IfMatchModifiedMs = HttpDate.TryParse(modified, out long ms)
                ? ms
                : throw S3Error.InvalidArgument.With("ArgumentName", "x-amz-if-match-last-modified-time");
        }

        return conditions;
    }
}
