using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Policies;
using Predastore.Http.Server;
using Predastore.Http.Settings;

namespace Predastore.Host.Features.Buckets;

/// <summary>
/// Creates the buckets that the input names. A bucket that exists stays as it is. Before that, it stores the setting for public
/// ACLs.
/// </summary>
/// <param name="context">The node.</param>
/// <param name="after">It waits until these are ready.</param>
internal sealed partial class BucketFeature(NodeContext context, NodeFeature[] after) : NodeFeature
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(50), Retry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FindEvery = TimeSpan.FromSeconds(2);

    private readonly LocalNode _self = context.Plan.Self;
    private readonly IObjectStore _store = context.Node.Store;
    private readonly Queue<BucketEntry> _left = new(context.Plan.Self.Buckets);
    private HashSet<BucketEntry> _found = [];
    private long _rounds;
    private volatile bool _mustIgnoreAcls = context.Plan.Of(NodeSetting.IgnoresPublicAcls);
    private volatile bool _isDone = context.Plan.Self is { Buckets: [], FindBuckets: null };

    // A job that has waited for the health check writes to these buckets at once.
    public override string? WaitsFor => _mustIgnoreAcls ? "it is storing the setting for public ACLs"
        : _self.Facts.AwaitsBuckets && !_isDone ? "it is creating its buckets"
        : null;

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) =>
    [
        new("creation of the cluster file's buckets", JobEffects.None, ReadyPoll, CreateAsync) { FirstPause = TimeSpan.Zero },
    ];

    private async Task CreateAsync(JobRound round)
    {
        round.Pause = StartupPolling.Pause(_rounds++, ReadyPoll);
        if (!context.HasJoined || !AreReady(after))
            return;
        round.Pause = Retry;
        if (_mustIgnoreAcls)
            await IgnoreAclsAsync(round.Cancel);
        HashSet<BucketEntry> found = [.. _self.FindBuckets?.Invoke() ?? []];
        foreach (BucketEntry fresh in found.Except(_found))
            _left.Enqueue(fresh);
        _found = found;
        for (; _left.TryPeek(out BucketEntry? bucket); _left.Dequeue())
        {
            // A new store will ignore a public ACL, and takes a policy once it has its feature level.
            if (bucket.Public && context.Node.Levels.IsRaising)
                return;
            bool usesAcl = bucket.Public && _store.FeatureLevel < Feature.PrivateByDefault;
            var create = new CreateBucket
            {
                Name = bucket.Name,
                Owner = bucket.AccountId,
                Region = bucket.Region,
                Acl = usesAcl ? "public-read" : "",
            };
            if ((bucket.Public && !usesAcl ? AnonymousPolicy.OfListing(bucket.Name) : bucket.Policy) is { } policy)
                create.Documents.Add(BucketRules.PolicyDocument, ByteString.CopyFromUtf8(policy));
            try
            {
                if (await _store.ExecuteUnlimitedAsync(
                    new Command { CreateBucket = create }, round.Cancel) is { Code: ResultCode.ResultReadOnly })
                    LogLeftOut(context.Log, bucket.Name);
            }
            catch (StoreException error)
            {
                LogNotMade(context.Log, bucket.Name, round.Fault = error.Message, Retry.TotalSeconds);
                return;
            }
        }

        (_isDone, round.IsLast, round.Pause) = (true, _self.FindBuckets is null, FindEvery);
    }

    // If the metadata does not answer, the round fails and the node stays unready.
    private async Task IgnoreAclsAsync(CancellationToken cancel)
    {
        if (_store.FeatureLevel < Feature.StoreAcls)
            LogAclsNotSet(context.Log, "it needs 's3d admin upgrade finish', and then a restart");
        else if (await PublicAclSettings.SetStoreAsync(_store, ignores: true, new AuditRow { Who = "S3D_PUBLIC_ACLS" }, cancel)
            is { Code: not ResultCode.ResultOk } refused)
            LogAclsNotSet(
                context.Log, refused.Code == ResultCode.ResultReadOnly ? "set it at the primary site" : $"{refused.Code}");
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
