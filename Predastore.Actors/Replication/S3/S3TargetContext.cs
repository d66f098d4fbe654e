using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// What one delivery or comparison needs: the source's metadata, and the client and capabilities of the target.
/// </summary>
internal sealed record S3TargetContext(
    IReplicationStore Store, IS3TargetStore Client, IReplicationKeyring Keys, TimeProvider Time, S3TargetChecks Checks,
    ReplicationView View,
    S3TargetBucket TargetBucket, CancellationToken Cancel)
{
    /// <summary>The id of the source bucket in replica labels.</summary>
    public string SourceId { get; } = ReplicaLabel.SourceOf(View.Head);

    public PlaintextSource Source => new(Store, Keys, View.Stream.Bucket, View.Bucket, View.ThrottleAsync, Cancel);

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public required LateWrites LateWrites { get; init; }

    /// <summary>True if the source bucket has default encryption.</summary>
    public bool HasDefaultEncryption { get; init; }

    /// <summary>True if the cluster can record what a replica lacks, and every node reads the short label.</summary>
    public bool MayDegrade => Store.FeatureLevel >= Feature.DegradedReplicas;

    public async Task StoreAsync(IEnumerable<AcknowledgedEntry> rows)
    {
        foreach (List<AcknowledgedEntry> chunk in CommandSize.Split(rows))
            await ChangeAsync(new ChangeLink { Acknowledged = { chunk } }).ConfigureAwait(false);
    }

    public async Task ChangeAsync(ChangeLink change)
    {
        change.Link = View.Stream.Id;
        CommandResult result = await Store.ExecuteAsync(new Command { ChangeLink = change }, Cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            throw StreamRemoved();
    }

    public async Task<QueryResult> QueryAsync(Query query)
        => await Store.QueryAsync(query, Cancel).ConfigureAwait(false) is { Code: ResultCode.ResultOk } page
            ? page
            : throw StreamRemoved();

    private ReplicationException StreamRemoved()
        => new(ReplicationFaultKind.NotAllowed, $"The replication of the bucket {View.Stream.Bucket} was removed.");
}
