using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>What a second look at lost data has shown.</summary>
public enum LossFinding
{
    /// <summary>It is lost, whatever an offline disk holds.</summary>
    Lost,

    /// <summary>It can be read, and is no longer marked as lost.</summary>
    Readable,

    /// <summary>An offline disk may make it readable.</summary>
    NeedsOfflineDisk,

    /// <summary>After a recovery, a missing shard lies on another disk than its record says.</summary>
    Misplaced,

    /// <summary>It is gone, or a busy disk or a missing key leaves the question open.</summary>
    Unknown,
}

/// <summary>Looks at disks and lost data for one admin request.</summary>
public sealed class LossInspector
{
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(5);

    private readonly MaintenanceParts _parts;
    private readonly LossCheck _check;

    private LossInspector(MaintenanceParts parts, ILogger log, uint[] offline)
        => (_parts, _check, OfflineDisks) = (parts, new LossCheck(parts, log), offline);

    /// <summary>The disks that hold shards and have not responded.</summary>
    public IReadOnlyList<uint> OfflineDisks { get; }

    /// <summary>Reads data that is marked as lost. The proof is set only if it is.</summary>
    /// <param name="data">The data.</param>
    /// <param name="abandonsDisks">True to count the shards of offline disks that have left the ring as missing.</param>
    /// <param name="cancel">Ends the read.</param>
    public async Task<(LossFinding Finding, LossVerdict? Proof)> CheckAsync(
        DamagedData data, bool abandonsDisks, CancellationToken cancel)
    {
        QueryResult found = await _parts.QueryAsync(new Query { GetData = new GetData { DataId = data.DataId } }, cancel)
            .ConfigureAwait(false);
        if (found.Data is not { } row || await _parts.BucketAsync(row, cancel).ConfigureAwait(false) is not { } bucket)
            return (LossFinding.Unknown, null);
        if (await _check.ReadAsync(row, bucket, found.ReadIndex, IsAbandoned, cancel).ConfigureAwait(false) is not { } verdict)
            return (row.Placement.Any(OfflineDisks.Contains) ? LossFinding.NeedsOfflineDisk : LossFinding.Unknown, null);
        if (verdict.BadShards.Count > 0)
        {
            bool isMisplaced = await IsMisplacedAsync(row, cancel).ConfigureAwait(false);
            return isMisplaced ? (LossFinding.Misplaced, null) : (LossFinding.Lost, verdict);
        }

        await _parts.ProposeAsync(new Command { ChangeLoss = new() { Verdict = verdict } }, cancel).ConfigureAwait(false);
        return (LossFinding.Readable, null);

        bool IsAbandoned(uint disk)
            => abandonsDisks && OfflineDisks.Contains(disk) && !_parts.Cluster.Require().Ring.Nodes.ContainsKey(disk);
    }

    internal static async Task<LossInspector> OpenAsync(MaintenanceParts parts, ILogger log, CancellationToken cancel)
    {
        uint[] disks = [.. parts.Cluster.Require().NodesOfStorages().Keys.Order()];
        bool[] responds = await Task.WhenAll(disks.Select(RespondsAsync)).ConfigureAwait(false);
        return new LossInspector(parts, log, [.. disks.Where((_, at) => !responds[at])]);

        async Task<bool> RespondsAsync(uint disk)
        {
            using var limit = new Deadline(AnswerMax, parts.Time, cancel);
            try
            {
                await parts.Shards.StatAsync(new StatShardsRequest(disk, [new ShardKey(ObjectHash.First, 0)]), limit.Token)
                    .ConfigureAwait(false);
                return true;
            }
            catch (Exception error) when (error is ShardException or IOException
                || (error is OperationCanceledException && !cancel.IsCancellationRequested))
            {
                return error is ShardException { Error: ShardError.Busy };
            }
        }
    }

    // Recovered metadata names the places that shards had then, and MovedShards may need hours to reach this row.
    private async Task<bool> IsMisplacedAsync(DataRow row, CancellationToken cancel)
    {
        ClusterView cluster = _parts.Cluster.Require();
        if (!cluster.Holds.KeepsUnknownShards)
            return false;
        var hash = new ObjectHash(row.ObjectHash.Span);
        ShardKey[] keys = [.. row.Placement.Select((_, shard) => new ShardKey(hash, (uint)shard))];
        HashSet<uint> elsewhere = [], inPlace = [];
        foreach (uint disk in cluster.NodesOfStorages().Keys.Except(OfflineDisks))
        {
            IReadOnlyList<ShardRow?> found;
            try
            {
                found = await _parts.Shards.StatAsync(new StatShardsRequest(disk, keys), cancel).ConfigureAwait(false);
            }
            catch (Exception error) when (error is ShardException or IOException)
            {
                throw new StoreException(StoreFailure.Unavailable, $"Disk {disk} failed: {error.Message}", error);
            }

            foreach (ShardRow shard in found.OfType<ShardRow>().Where(shard => MovedShards.IsOf(row, shard)))
                (row.Placement[(int)shard.Key.ShardIndex] == disk ? inPlace : elsewhere).Add(shard.Key.ShardIndex);
        }

        return !elsewhere.IsSubsetOf(inPlace) && elsewhere.Union(inPlace).Count() >= row.DataShards;
    }
}
