using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Settings;

namespace Predastore.Host.Nodes;

/// <summary>
/// Creates the buckets of the cluster file once the node is ready. A bucket that exists stays as it is. Before that, it stores
/// the setting for public ACLs that <c>s3d server</c> was given.
/// </summary>
internal sealed partial class FileBuckets(NodeOptions options, IObjectStore store, Func<bool> isReady, ILogger log)
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(50), Retry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FindEvery = TimeSpan.FromSeconds(2);

    private readonly Queue<BucketEntry> _left = new(options.Cluster.Buckets);
    private HashSet<BucketEntry> _found = [];
    private long _rounds;
    private bool _mustIgnoreAcls = options.IgnoresPublicAcls;

    private volatile bool _isDone = options is { Cluster.Buckets.Count: 0, FindBuckets: null, IgnoresPublicAcls: false };

    /// <summary>True once all of them are there.</summary>
    public bool IsDone => _isDone;

    public Job Job => new("creation of the cluster file's buckets", JobEffects.None, ReadyPoll, CreateAsync)
    { FirstPause = TimeSpan.Zero };

    private async Task CreateAsync(JobRound round)
    {
        round.Pause = StartupPolling.Pause(_rounds++, ReadyPoll);
        if (!isReady())
            return;
        round.Pause = Retry;
        if (_mustIgnoreAcls)
            await IgnoreAclsAsync(round.Cancel);
        HashSet<BucketEntry> found = [.. options.FindBuckets?.Invoke() ?? []];
        foreach (BucketEntry fresh in found.Except(_found))
            _left.Enqueue(fresh);
        _found = found;
        for (; _left.TryPeek(out BucketEntry? bucket); _left.Dequeue())
        {
            var create = new CreateBucket
            {
                Name = bucket.Name,
                Owner = bucket.AccountId,
                Region = bucket.Region,
                Acl = bucket.Public ? "public-read" : "",
            };
            if (bucket.Policy is { } policy)
                create.Documents.Add(BucketRules.PolicyDocument, ByteString.CopyFromUtf8(policy));
            try
            {
                if (await store.ExecuteAsync(
                    new Command { CreateBucket = create }, round.Cancel) is { Code: ResultCode.ResultReadOnly })
                    LogLeftOut(log, bucket.Name);
            }
            catch (StoreException error)
            {
                LogNotMade(log, bucket.Name, round.Fault = error.Message, Retry.TotalSeconds);
                return;
            }
        }

        (_isDone, round.IsLast, round.Pause) = (true, options.FindBuckets is null, FindEvery);
    }

    // If the metadata does not answer, the round fails and the node stays unready.
    private async Task IgnoreAclsAsync(CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.StoreAcls)
            LogAclsNotSet(log, "it needs 's3d admin upgrade finish', and then a restart");
        else if (await PublicAclSettings.SetStoreAsync(store, ignores: true, new AuditRow { Who = "S3D_PUBLIC_ACLS" }, cancel)
            is { Code: not ResultCode.ResultOk } refused)
            LogAclsNotSet(log, refused.Code == ResultCode.ResultReadOnly ? "set it at the primary site" : $"{refused.Code}");
        _mustIgnoreAcls = false;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "S3D_PUBLIC_ACLS has no effect, and public ACLs are honoured: {Reason}")]
    private static partial void LogAclsNotSet(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Information,
        Message = "This site is not the primary, so it ignores bucket {Bucket} of the cluster file")]
    private static partial void LogLeftOut(ILogger log, string bucket);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Could not create bucket {Bucket} of the cluster file: {Reason}; trying again in {Seconds} s")]
    private static partial void LogNotMade(ILogger log, string bucket, string reason, double seconds);
}
