using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Lifecycle;

/// <summary>
/// Aborts multipart uploads that have got no part for a long time, but none earlier than a lifecycle rule says. One node runs it,
/// and two do no harm.
/// </summary>
internal static class UploadReaper
{
    private const uint PageRows = 100, PartRows = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    public static Job JobOf(MaintenanceParts parts, ClockGuard clock, ILogger log)
        => new("abort of old uploads", JobEffects.DeletesData, Interval, round => ReapAsync(parts, clock, log, round.Cancel))
        {
            Place = JobPlace.OneNode,
            FirstPause = TimeSpan.FromMinutes(1),
            Tolerates = error => error is StoreException,
        };

    /// <summary>Aborts what is too old now, if the clock that says so can be relied on.</summary>
    internal static async Task ReapAsync(
        MaintenanceParts parts, ClockGuard clock, ILogger log, CancellationToken cancel = default)
    {
        if (!await clock.MayActAsync(cancel))
            return;
        long nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        long beforeMs = nowMs - (long)parts.Settings.AbortUploadsAfter.TotalMilliseconds;
        var uploads = new Query { WalkUploads = new WalkUploads { BeforeMs = beforeMs, Limit = PageRows } };
        await foreach (QueryResult page in uploads.PagesAsync(next => parts.QueryAsync(next, cancel)))
        {
            foreach (UploadRow upload in page.Uploads)
            {
                QueryResult bucket = await parts.Metadata.QueryAsync(
                    new Query { GetBucket = new GetBucket { Id = upload.BucketId } }, MaintenanceParts.QueryTimeout, cancel);
                if (bucket.Code != ResultCode.ResultOk
                    || (LifecycleOf.Rules(bucket.Bucket) is { } rules && LifecycleOf.AbortOf(rules, upload)?.AtMs > nowMs)
                    || await HasPartSinceAsync(parts, bucket.Bucket, upload, beforeMs, cancel))
                    continue;
                await parts.Proposer.RunAsync(
                    new Command
                    {
                        AbortUpload = new AbortUpload
                        {
                            Bucket = bucket.Bucket.Name,
                            BucketId = upload.BucketId,
                            Key = upload.Key,
                            UploadId = upload.UploadId,
                        },
                    },
                    cancel);
                Maintenance.Log.Reaped(log, upload.Key, DateTimeOffset.FromUnixTimeMilliseconds(upload.CreatedMs));
            }
        }
    }

    private static async Task<bool> HasPartSinceAsync(
        MaintenanceParts parts, BucketRow bucket, UploadRow upload, long sinceMs, CancellationToken cancel)
    {
        var list = new ListParts { Bucket = bucket.Name, Key = upload.Key, UploadId = upload.UploadId, Limit = PartRows };
        return await new Query { ListParts = list }.PagesAsync(next => parts.QueryAsync(next, cancel))
            .AnyAsync(page => page.Parts.Any(part => part.Row.ModifiedMs >= sinceMs), cancel);
    }
}
