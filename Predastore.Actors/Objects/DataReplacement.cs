using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>
/// Puts newly written shards in the place of a data row. Versions, locks and copies refer to the row, so they do not change.
/// </summary>
internal sealed class DataReplacement(Proposer proposer, KeyCache keys, Func<Query, CancellationToken, Task<QueryResult>> query)
{
    /// <summary>The conversion that the replacement belongs to; 0 for none.</summary>
    public ulong Conversion { get; init; }

    /// <summary>Commits by compare-and-set. The old shards become garbage; a refusal aborts the new ones.</summary>
    public async Task<CommandResult> CommitAsync(DataRow old, StagedShards staged, BucketRow bucket, CancellationToken cancel)
    {
        await WrapForOthersAsync(old, staged.Row, bucket, cancel).ConfigureAwait(false);
        var replace = new ReplaceData { DataId = old.DataId, Generation = old.Generation, Data = staged.Row };
        replace.Conversion = Conversion;
        staged.HandOver();
        CommandResult result = await proposer.RunAsync(
            new Command { ReplaceData = replace }, staged.Session, staged.Row.WriteId, cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            await staged.AbortAsync().ConfigureAwait(false);
        return result;
    }

    // Copies in other buckets use the same row, so wrap the new data key for each of these buckets.
    private async Task WrapForOthersAsync(DataRow old, DataRow made, BucketRow bucket, CancellationToken cancel)
    {
        using DataKey key = keys.Unwrap(bucket, made.Keys);
        foreach (ulong other in old.Keys.Select(wrapped => wrapped.BucketId).Where(id => id != bucket.Id).Distinct())
        {
            QueryResult found = await query(new Query { GetBucket = new GetBucket { Id = other } }, cancel).ConfigureAwait(false);
            if (found.Code == ResultCode.ResultOk)
                made.Keys.Add(keys.Wrap(found.Bucket, key));
        }
    }
}
