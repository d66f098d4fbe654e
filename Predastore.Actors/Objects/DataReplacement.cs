using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>
/// Puts newly written shards in the place of a data row. Versions, locks and copies refer to the row, so they do not change.
/// </summary>
internal sealed class DataReplacement(
    Proposer proposer, KeyCache keys, Func<Query, CancellationToken, Task<QueryResult>> query, uint level)
{
    /// <summary>The conversion that the replacement belongs to; 0 for none.</summary>
    public ulong Conversion { get; init; }

    /// <summary>Further keys are staged by commands of their own.</summary>
    public int KeysPerCommand { get; init; } = DataRow.KeysPerCommand;

    /// <summary>Commits by compare-and-set. The old shards become garbage; a refusal aborts the new ones.</summary>
    public async Task<CommandResult> CommitAsync(DataRow old, StagedShards staged, BucketRow bucket, CancellationToken cancel)
    {
        CommandResult result = await WrapForOthersAsync(old, staged.Row, bucket, cancel).ConfigureAwait(false)
            ?? await ReplaceAsync(old, staged, cancel).ConfigureAwait(false);
        if (result.Code == ResultCode.ResultEntityTooLarge && level < Feature.StagedKeys)
        {
            result.Message = $"{old.Keys.Count} buckets share the data, too many to write it again during an upgrade. "
                + "Run 's3d admin upgrade finish'.";
        }

        if (result.Code != ResultCode.ResultOk)
            await staged.AbortAsync().ConfigureAwait(false);
        return result;
    }

    private Task<CommandResult> ReplaceAsync(DataRow old, StagedShards staged, CancellationToken cancel)
    {
        var replace = new ReplaceData { DataId = old.DataId, Generation = old.Generation, Data = staged.Row };
        replace.Conversion = Conversion;
        staged.HandOver();
        return proposer.RunAsync(new Command { ReplaceData = replace }, staged.Session, staged.Row.WriteId, cancel);
    }

    // Copies in other buckets use the same row, so wrap the new data key for each of these buckets. Null, or the refusal.
    private async Task<CommandResult?> WrapForOthersAsync(DataRow old, DataRow made, BucketRow bucket, CancellationToken cancel)
    {
        using DataKey key = keys.Unwrap(bucket, made.Keys);
        List<WrappedKey> wrapped = [];
        var others = SharingBuckets.ReadAsync(
            old.Keys.Select(one => one.BucketId).Where(id => id != bucket.Id), next => query(next, cancel));
        await foreach ((_, BucketRow? other) in others.ConfigureAwait(false))
        {
            if (other is null)
                continue;
            wrapped.Add(keys.Wrap(other, key));
            if (wrapped.Count < KeysPerCommand || level < Feature.StagedKeys)
                continue;
            var stage = new StageKeys { DataId = old.DataId, Generation = old.Generation };
            stage.Keys = new StagedKeys { ObjectHash = made.ObjectHash, Keys = { wrapped } };
            if (await proposer.RunAsync(new Command { StageKeys = stage }, cancel).ConfigureAwait(false)
                is { Code: not ResultCode.ResultOk } refusal)
                return refusal;
            wrapped.Clear();
        }

        made.Keys.AddRange(wrapped);
        return null;
    }
}
