using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;

namespace Predastore.Host.Nodes;

/// <summary>Creates the buckets of the cluster file once the node is ready. A bucket that exists stays as it is.</summary>
internal sealed partial class FileBuckets(IEnumerable<BucketEntry> buckets, IObjectStore store, Func<bool> isReady, ILogger log)
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(200), Retry = TimeSpan.FromSeconds(5);

    private readonly Queue<BucketEntry> _left = new(buckets);

    public Job Job => new("creation of the cluster file's buckets", ReadyPoll, CreateAsync) { FirstPause = TimeSpan.Zero };

    private async Task CreateAsync(JobRound round)
    {
        if (!isReady())
            return;
        round.Pause = Retry;
        for (; _left.TryPeek(out BucketEntry? bucket); _left.Dequeue())
        {
            var create = new CreateBucket
            {
                Name = bucket.Name,
                Owner = bucket.AccountId,
                Region = bucket.Region,
                Acl = bucket.Public ? "public-read" : "",
            };
            try
            {
                await store.ExecuteAsync(new Command { CreateBucket = create }, round.Cancel);
            }
            catch (StoreException error)
            {
                LogNotMade(log, bucket.Name, round.Fault = error.Message, Retry.TotalSeconds);
                return;
            }
        }

        round.IsLast = true;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Could not create bucket {Bucket} of the cluster file: {Reason}; trying again in {Seconds} s")]
    private static partial void LogNotMade(ILogger log, string bucket, string reason, double seconds);
}
