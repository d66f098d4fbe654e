using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Decides whether the data of a row is lost. The heal queue cannot tell: shards that are damaged in different places still give
/// the whole object, and a disk that is offline may return. So this reads all of the data, and counts only the shards
/// that their disks have reported as missing or corrupted. Thread-safe.
/// </summary>
internal sealed class LossCheck(MaintenanceParts parts, ILogger log)
{
    private readonly HedgeDelay _hedge = new(parts.Time);

    /// <summary>True for a disk that is offline for long, and that the operator has taken out of the ring.</summary>
    public bool IsAbandoned(uint storageId)
        => !parts.Cluster.Require().Ring.Nodes.ContainsKey(storageId) && parts.IsLost(storageId);

    /// <summary>Reads the data of a turn, and records the verdict if it is news. False if there is none.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<bool> RecordAsync(RowTurn turn, BucketRow bucket)
    {
        (DataRow row, bool wasLost, CancellationToken cancel) = (turn.Row!, turn.IsLost, turn.Cancel);
        if (parts.Cluster.Require().FeatureLevel < Feature.Losses
            || await ReadAsync(row, bucket, turn.ReadIndex, IsAbandoned, cancel).ConfigureAwait(false) is not { } verdict)
            return false;
        bool isLost = verdict.BadShards.Count > 0;
        if (isLost == wasLost)
            return true;
        var command = new Command { ChangeLoss = new ChangeLoss { Verdict = verdict } };
        if ((await parts.ProposeAsync(command, cancel).ConfigureAwait(false)).Code != ResultCode.ResultOk)
            return false;
        string hash = Convert.ToHexStringLower(row.ObjectHash.Span);
        if (wasLost)
            Log.DataFound(log, hash, bucket.Name);
        else
            Log.DataLost(log, hash, bucket.Name, verdict.BadShards.Count, row.Placement.Count);
        return true;
    }

    /// <summary>Null if nobody can tell now, because the answer depends on a disk that is offline or busy, or on a key.</summary>
    /// <param name="row">The row.</param>
    /// <param name="bucket">A bucket that refers to it.</param>
    /// <param name="readIndex">The log index at which the row was read.</param>
    /// <param name="isAbandoned">True for the disks whose shards count as missing without a read.</param>
    /// <param name="cancel">Ends the read.</param>
    public async Task<LossVerdict?> ReadAsync(
        DataRow row, BucketRow bucket, ulong readIndex, Func<uint, bool> isAbandoned, CancellationToken cancel)
    {
        DataRow source = row.Clone();
        source.Missing.AddRange(Enumerable.Range(0, row.Placement.Count).Where(shard => isAbandoned(row.Placement[shard]))
            .Select(shard => (uint)shard).Except(row.Missing));
        var verdict = new LossVerdict { DataId = row.DataId, Generation = row.Generation, ReadIndex = readIndex };
        ConcurrentDictionary<uint, bool> isWhollyBad = new(source.Missing.Select(shard => KeyValuePair.Create(shard, true)));
        try
        {
            using var reader = new DataReader(parts.Shards, source, parts.Keys.Unwrap(bucket, row.Keys), _hedge, Note);
            for (var walk = new FragmentWalk(reader); walk.HasMore;)
            {
                long bytes = FragmentLayout.SealedRange(row.Layout.ShardBytes, walk.Next).Length;
                await parts.Pace.TakeAsync(bytes * row.DataShards, cancel).ConfigureAwait(false);
                var runs = await walk.TryReadAsync(Enumerable.Range(0, (int)row.DataShards), cancel).ConfigureAwait(false);
                foreach ((_, ShardRun run) in runs ?? [])
                    run.Dispose();
            }

            return verdict;
        }
        catch (StoreException error)
        {
            // If a disk was silent, the damaged places that the others have reported need not be those of the failed range.
            bool haveAllAnswered = error.Failure == StoreFailure.Damaged;
            verdict.BadShards.AddRange(isWhollyBad.Where(one => one.Value || haveAllAnswered).Select(one => one.Key).Order());
            return verdict.BadShards.Count > row.ParityShards ? verdict : null;
        }

        void Note(ShardFault fault) => isWhollyBad[(uint)fault.Shard] = fault.Fragment == ShardFault.WholeShard;
    }
}
