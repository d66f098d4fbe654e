using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>Both ends of a link, for one delivery or comparison.</summary>
internal sealed record S3TargetPair(
    IReplicationStore Store, IS3TargetStore Other, IReplicationKeyring Keys, TimeProvider Time, S3TargetChecks Checks, ReplicationView View,
    S3TargetBucket State, CancellationToken Cancel)
{
    /// <summary>The name of the sending bucket in labels.</summary>
    public string Source { get; } = CopyLabel.SourceOf(View.Head);

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True if the source bucket has default encryption.</summary>
    public bool HasDefaultEncryption { get; init; }

    /// <summary>True if the cluster can record what a replica lacks, and every node reads the short label.</summary>
    public bool MayDegrade => Store.FeatureLevel >= Feature.DegradedReplicas;

    public async Task StoreAsync(IEnumerable<AcknowledgedEntry> rows)
    {
        foreach (List<AcknowledgedEntry> some in ReplicationMetadata.Chunks(rows, row => row))
            await ChangeAsync(new ChangeLink { Acknowledged = { some } }).ConfigureAwait(false);
    }

    public async Task ChangeAsync(ChangeLink change)
    {
        change.Link = View.Link.Id;
        CommandResult result = await Store.ExecuteAsync(new Command { ChangeLink = change }, Cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            throw Ended();
    }

    public async Task<QueryResult> QueryAsync(Query query)
        => await Store.QueryAsync(query, Cancel).ConfigureAwait(false) is { Code: ResultCode.ResultOk } page
            ? page
            : throw Ended();

    private ReplicationException Ended() => new(ReplicationFaultKind.NotAllowed, $"The replication of the bucket {View.Link.Bucket} was removed.");
}
