using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Maintenance;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Compression;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Quotas;

namespace Predastore.Cluster.Tests.Events;

/// <summary>What tests of events and quotas ask of a cluster. The first node that answers carries it out.</summary>
internal sealed class ClusterAdmin(ServerHosts cluster)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>Asks until it is done, because a node that is slow to answer is in the way.</summary>
    public Task FinishUpgradeAsync() => Wait.UntilAsync(async () => (await cluster.TryAsync(cluster.Gateway, "admin", "upgrade", "finish")).ExitCode == 0, Limit, "the end of the upgrade");

    public Task SetAsync(TargetChange change) => RunAsync(EventActions.Set, change);

    public Task<CompressionStatus> CompressionAsync() => RunAsync(CompressionActions.Status, new NoArguments());

    public Task SetAsync(CompressionChange change) => RunAsync(CompressionActions.Set, change);

    public Task<ConversionEstimate> EstimateAsync(string bucket) => RunAsync(CompressionActions.Estimate, new(bucket));

    public Task SetAsync(QuotaChange change) => RunAsync(QuotaActions.Set, change);

    public Task RemoveAsync(EventRequest request) => RunAsync(EventActions.Remove, request);

    public async Task<TargetStatus> WaitForAsync(string? target, Func<TargetStatus, bool> wanted)
    {
        TargetStatus? status = null;
        await Wait.UntilAsync(
            async () => wanted(status = (await RunAsync(EventActions.List, new NoArguments())).Targets.Single(one => one.Target.Name == target)),
            Limit, $"the outbox of {target}");
        return status!;
    }

    /// <summary>The usage, once the cluster has feature level 2 and has counted. There must be a bucket.</summary>
    public async Task<UsageList> UsageAsync()
    {
        UsageList? usage = null;
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return !(usage = await RunAsync(QuotaActions.Usage, new UsageRequest())).Buckets[0].Counting;
                }
                catch (StartupException)
                {
                    return false;
                }
            },
            Limit, "counted usage");
        return usage!;
    }

    public Task NotifyAsync(string bucket, params IEnumerable<string?> targets) => cluster.Client().PutBucketNotificationAsync(new PutBucketNotificationRequest
    {
        BucketName = bucket,
        QueueConfigurations = [.. targets.Select(name => new QueueConfiguration { Queue = $"arn:aws:sqs:::{name}", Events = [EventType.ObjectCreatedAll, EventType.ObjectRemovedAll] })],
    });

    public async Task<List<S3ObjectVersion>> VersionsAsync(string bucket)
        => await cluster.Client().Paginators.ListVersions(new ListVersionsRequest { BucketName = bucket }).Responses.SelectMany(page => page.Versions ?? []).ToListAsync();

    /// <summary>Compares every usage row with what the listings of S3 show. Nobody may write meanwhile.</summary>
    public async Task<UsageList> CheckUsageAsync()
    {
        UsageList usage = await UsageAsync();
        AmazonS3Client s3 = cluster.Client();
        foreach (BucketUsage bucket in usage.Buckets)
        {
            List<S3ObjectVersion> versions = await VersionsAsync(bucket.Name);
            List<MultipartUpload> uploads = (await s3.ListMultipartUploadsAsync(bucket.Name)).MultipartUploads ?? [];
            long markers = versions.Count(version => version.IsDeleteMarker == true), partBytes = 0;
            foreach (MultipartUpload upload in uploads)
                partBytes += (await s3.ListPartsAsync(bucket.Name, upload.Key, upload.UploadId)).Parts?.Sum(part => part.Size) ?? 0;
            Assert.Equal(new UsedAmount(versions.Sum(version => version.Size ?? 0), versions.Count - markers, markers, uploads.Count, partBytes), bucket.Used);
        }

        Assert.Equal(usage.Buckets.Sum(bucket => bucket.Used.Bytes + bucket.Used.UploadBytes), usage.Accounts.Sum(account => account.Used.Bytes + account.Used.UploadBytes));
        return usage;
    }

    // Tests kill nodes, and their changes can be repeated.
    private Task<TAnswer> RunAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request)
        => cluster.Admin.CallAsync(action with { Effect = AdminEffect.Converges }, request);
}
