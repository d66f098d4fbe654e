using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Admin.Quotas;

/// <summary>
/// The usage counters do not tell current from noncurrent versions, so this lists the versions. One request runs a bounded number
/// of queries, and the caller decides how far to go. The pages are not one snapshot of the bucket.
/// </summary>
internal sealed class NoncurrentCounter(IObjectStore store, uint rowsPerQuery = 1000)
{
    private const int QueriesMax = 10;

    public async Task<NoncurrentPage> CountAsync(NoncurrentRequest request, CancellationToken cancel)
    {
        BucketRow bucket = (await QueryAsync(new Query { GetBucket = new GetBucket { Name = request.Bucket } })).Bucket;
        if (bucket.Versioning == Versioning.Off)
            return new NoncurrentPage(0, 0, 0, null);
        var total = new NoncurrentPage(0, 0, 0, request.After ?? new VersionMarker("", ""));
        for (int i = 0; i < QueriesMax && total.Next is { } after; i++)
        {
            var list = new ListVersions
            {
                Bucket = bucket.Name,
                AllVersions = true,
                After = after.Key,
                AfterVersion = after.VersionId,
                Limit = rowsPerQuery,
            };

            // Like the usage counters, this leaves out the versions that a migration has not listed yet.
            QueryResult page = await QueryAsync(
                new Query { ListVersions = list, Walked = bucket.Move is null ? null : new Walked { All = true } });
            ListEntry[] noncurrent = [.. page.Entries.Where(entry => !entry.IsLatest && !entry.Version.DeleteMarker)];
            total = new NoncurrentPage(
                total.Bytes + noncurrent.Sum(entry => (long)entry.Version.Size),
                total.Versions + noncurrent.Length,
                total.Scanned + page.Entries.Count,
                page.Truncated ? new VersionMarker(page.NextAfter, page.NextAfterVersion) : null);
        }

        return total;

        async Task<QueryResult> QueryAsync(Query query) => await store.QueryAsync(query, cancel) switch
        {
            { Code: ResultCode.ResultOk } found => found,
            { Code: ResultCode.ResultNoSuchBucket }
                => throw new AdminException(AdminFault.NotFound, $"There is no bucket {request.Bucket}."),
            var refused => throw new AdminException(
                AdminFault.Refused, $"The bucket {request.Bucket} cannot be listed: {refused.Message}. Start the count again."),
        };
    }
}
