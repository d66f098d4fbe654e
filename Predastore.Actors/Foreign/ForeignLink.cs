using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Foreign;

/// <summary>Both ends of a link, for one delivery or comparison.</summary>
internal sealed record ForeignLink(
    ILinkStore Store, IForeignStore Other, ILinkKeys Keys, TimeProvider Time, ForeignChecks Checks, LinkView View,
    ForeignBucket State, CancellationToken Cancel)
{
    /// <summary>The name of the sending bucket in labels.</summary>
    public string Source { get; } = CopyLabel.SourceOf(View.Head);

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True if the source bucket has default encryption.</summary>
    public bool HasDefaultEncryption { get; init; }

    /// <summary>True if the cluster can record what a replica lacks, and every node reads the short label.</summary>
    public bool MayDegrade => Store.FeatureLevel >= Feature.DegradedReplicas;

    public async Task StoreAsync(IEnumerable<SettledRow> rows)
    {
        foreach (List<SettledRow> some in LinkRows.Chunks(rows, row => row))
            await ChangeAsync(new ChangeLink { Settled = { some } }).ConfigureAwait(false);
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

    private LinkException Ended() => new(LinkFault.NotAllowed, $"The replication of the bucket {View.Link.Bucket} was removed.");
}
