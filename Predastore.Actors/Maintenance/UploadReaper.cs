using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>Aborts multipart uploads that were begun long ago and never completed. One in the cluster; two do no harm.</summary>
internal static class UploadReaper
{
    private const uint PageRows = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    public static Job JobOf(MaintenanceParts parts, ClockGuard clock, ILogger log)
        => new("abort of old uploads", JobEffects.DeletesData, Interval, round => ReapAsync(parts, clock, log, round.Cancel))
        {
            Place = JobPlace.OneNode,
            FirstPause = TimeSpan.FromMinutes(1),
            Tolerates = error => error is StoreException,
        };

    /// <summary>Aborts what is too old now, if the clock that says so can be relied on.</summary>
    internal static async Task ReapAsync(MaintenanceParts parts, ClockGuard clock, ILogger log, CancellationToken cancel = default)
    {
        if (!await clock.MayActAsync(cancel))
            return;
        long beforeMs = (parts.Time.GetUtcNow() - parts.Settings.AbortUploadsAfter).ToUnixTimeMilliseconds();
        var uploads = new Query { WalkUploads = new WalkUploads { BeforeMs = beforeMs, Limit = PageRows } };
        await foreach (QueryResult page in uploads.PagesAsync(next => parts.QueryAsync(next, cancel)))
        {
            foreach (UploadRow upload in page.Uploads)
            {
                QueryResult bucket = await parts.Metadata.QueryAsync(
                    new Query { GetBucket = new GetBucket { Id = upload.BucketId } }, MaintenanceParts.QueryTimeout, cancel);
                if (bucket.Code != ResultCode.ResultOk)
                    continue;
                await parts.Proposer.RunAsync(
                    new Command
                    {
                        AbortUpload = new AbortUpload
                        {
                            Bucket = bucket.Bucket.Name, BucketId = upload.BucketId, Key = upload.Key, UploadId = upload.UploadId,
                        },
                    },
                    cancel);
                Log.Reaped(log, upload.Key, DateTimeOffset.FromUnixTimeMilliseconds(upload.CreatedMs));
            }
        }
    }
}
