using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;

namespace Predastore.Http.Operations;

/// <summary>
/// DELETE object with MinIO's <c>x-minio-force-delete</c>: permanently deletes all versions of the key, and of the keys below
/// <c>KEY/</c>. It uses the commands of DeleteObjects, so events, replication and migrations treat it alike.
/// </summary>
internal static class ForceDelete
{
    /// <summary>The most versions of one request. All are authorised before the first is deleted.</summary>
    public const int VersionsMax = 10_000;

    private const int PageRows = 1000;

    private const string Instead = "Delete the versions by their ids, as 'mc rm --recursive --versions --force' does.";

    public static async Task RunAsync(S3Request request)
    {
        if (request.Auth.IsVersion2)
            throw Refusal("is not covered by Signature Version 2. Sign the request with version 4.");
        if (request.VersionId.Length > 0 || DeleteObject.Conditions(request) is not null)
            throw Refusal("deletes all versions, so it takes no version id and no condition. Leave one of the two out.");
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);
        Access.Require(request, bucket, await Access.FindTaggedAsync(request, bucket, request.Key, ""));
        if (bucket.ObjectLock)
            throw Refusal($"is not allowed in a bucket with Object Lock. {Instead}");

        List<DeleteItem> items = [];
        await foreach (VersionRow version in VersionsAsync(request, request.Cancel))
        {
            if (items.Count == VersionsMax)
                throw Refusal($"deletes at most {VersionsMax} versions, so nothing was deleted. {Instead}");
            items.Add(await AuthoriseAsync(request, bucket, version));
        }

        // Oldest first: if the request breaks off, no older version has become current.
        items.Reverse();

        // The key is named even if it has no version, to fence a PUT that has failed. A standby also refuses only a command.
        int found = items.Count;
        if (!items.Exists(item => item.Key == request.Key))
            items.Add(new DeleteItem { Key = request.Key, VersionId = VersionId.Null });
        foreach (DeleteItem[] batch in items.Chunk(PageRows))
        {
            foreach ((_, DeleteResult result) in await DeleteObjects.ExecuteAsync(request, bucket, batch, bypass: false))
                StoreResults.Require(result.Code);
        }

        if (await VersionsAsync(request, request.Cancel).AnyAsync(request.Cancel))
        {
            throw S3Error.ConditionalRequestConflict.Because(
                $"{found} versions were deleted, but new ones were written meanwhile. Retry the request.");
        }

        await request.Empty(StatusCodes.Status204NoContent);
    }

    private static S3Exception Refusal(string why) => S3Error.InvalidRequest.Because($"{RequestHeaders.ForceDelete} {why}");

    // In a bucket that never had versioning, s3:DeleteObject alone deletes permanently.
    private static async Task<DeleteItem> AuthoriseAsync(S3Request request, BucketRow bucket, VersionRow version)
    {
        string id = VersionId.Format(version);
        var on = new Subject(bucket, version.Key, await Access.FindTaggedAsync(request, bucket, version.Key, id));
        return Access.Allows(request, on, "s3:DeleteObject")
            && (bucket.Versioning == Versioning.Off
                || Access.Allows(request, on with { VersionId = id }, "s3:DeleteObjectVersion"))
            ? new DeleteItem { Key = version.Key, VersionId = id }
            : throw S3Error.AccessDenied.Because(
                "Access Denied: a forced delete needs s3:DeleteObject and s3:DeleteObjectVersion for the key and for all keys "
                + "below it. Nothing was deleted.");
    }

    // Other keys, such as KEY.txt, are listed between KEY and KEY/.
    private static IAsyncEnumerable<VersionRow> VersionsAsync(S3Request request, CancellationToken cancel)
        => request.Key.EndsWith('/')
            ? ListAsync(request, request.Key, cancel)
            : ListAsync(request, request.Key, cancel).TakeWhile(version => version.Key == request.Key)
                .Concat(ListAsync(request, request.Key + "/", cancel));

    private static async IAsyncEnumerable<VersionRow> ListAsync(
        S3Request request, string prefix, [EnumeratorCancellation] CancellationToken cancel)
    {
        var list = new ListVersions { Bucket = request.Bucket, Prefix = prefix, Limit = PageRows, AllVersions = true };
        await foreach (QueryResult page in request.Store.PagesAsync(new Query { ListVersions = list }, cancel))
        {
            StoreResults.Require(page.Code, page.Message);
            foreach (ListEntry entry in page.Entries)
                yield return entry.Version;
        }
    }
}
