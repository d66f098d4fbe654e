using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>Makes crashes hit a cluster that is deleting shards. With the default rewind window it would delete none.</summary>
internal sealed class Deletions(ChaosCluster chaos)
{
    public const int WindowSeconds = 2;

    private const int SharedBytes = 200_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // Negative, so that no operation of the workload has the same number.
    private long _operation;

    /// <summary>The objects and parts whose shards were seen to be freed under load.</summary>
    public long Freed { get; private set; }

    /// <summary>
    /// Adds an object to the ledger that shares its shards with a deleted copy and with its own history, so that their expiry
    /// must free nothing. The workload would soon overwrite such an object, and hide its loss.
    /// </summary>
    public async Task WriteSharedAsync()
    {
        AmazonS3Client s3 = chaos.Clients[0];
        string key = $"shared/{-(--_operation)}", copy = key + "-copy";
        byte[] body = Content.Of(0, _operation, SharedBytes);
        chaos.Ledger.Add(new LedgerRecord(LedgerMark.Begun, _operation, key, Content.Name(body)));
        await s3.PutObjectAsync(new() { BucketName = Workload.Bucket, Key = key, InputStream = new MemoryStream(body) });
        chaos.Ledger.Add(new LedgerRecord(LedgerMark.Acked, _operation, key, Content.Name(body)));
        var tags = new Tagging { TagSet = [new() { Key = "kept", Value = "yes" }] };
        await s3.PutObjectTaggingAsync(new() { BucketName = Workload.Bucket, Key = key, Tagging = tags });
        await s3.CopyObjectAsync(Workload.Bucket, key, Workload.Bucket, copy);
        await s3.DeleteObjectAsync(Workload.Bucket, copy);
    }

    /// <summary>Fails unless garbage collection frees shards from now on. Call it under load, right before each crash.</summary>
    public async Task WaitFreedAsync()
    {
        long? before = null, now = null;
        await Wait.UntilAsync(
            async () => (now = await CollectedAsync()) > (before ??= now), Limit, "shards are freed under load");
        Freed += (now - before).GetValueOrDefault();
    }

    // A sum without one of the nodes would seem to grow when that node responds again.
    private async Task<long?> CollectedAsync()
        => (await chaos.Nodes.StatusAsync()).Maintenance.Nodes is var nodes && nodes.Count == chaos.Nodes.Shape.Nodes
            ? nodes.Sum(node => node.Collected)
            : null;
}
