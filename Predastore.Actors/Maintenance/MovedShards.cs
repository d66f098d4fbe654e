using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// After the metadata was restored, its rows name the places that shards had then. A shard that was moved since looks like an orphan where it is now,
/// and is missing where its row names it. So such a shard is not deleted, and its row is told of the new place.
/// </summary>
internal sealed class MovedShards(MaintenanceParts parts, ILogger log)
{
    /// <summary>Finds the moved shards among those that no row names in their place. They must not be deleted.</summary>
    /// <exception cref="ShardException">The disk that a row names does not answer: nothing may be deleted now.</exception>
    public async Task<HashSet<ShardRow>> FindAsync(uint storageId, IEnumerable<ShardRow> unnamed, CancellationToken cancel)
    {
        HashSet<ShardRow> moved = [];
        foreach (ShardRow shard in unnamed)
        {
            QueryResult answer = await parts.QueryAsync(
                new Query { GetData = new GetData { ObjectHash = ByteString.CopyFrom(shard.Key.ObjectHash.ToArray()) } }, cancel).ConfigureAwait(false);
            if (answer.Data is not { } row || !IsOf(row, shard) || await IsThereAsync(row, shard.Key, cancel).ConfigureAwait(false))
                continue;

            // Another shard of the object may still be named here, and be somewhere else as well. Then this one has its turn in a later round.
            var place = new PlaceShards { DataId = row.DataId, Generation = row.Generation, Places = { new ShardPlace { Shard = shard.Key.ShardIndex, StorageId = storageId } } };
            await parts.Proposer.RunAsync(new Command { PlaceShards = place }, cancel).ConfigureAwait(false);
            moved.Add(shard);
        }

        if (moved.Count > 0)
            Log.FoundMoved(log, moved.Count, storageId);
        return moved;
    }

    /// <summary>True if a shard on some disk is one of those that a row names.</summary>
    public static bool IsOf(DataRow row, ShardRow shard) => shard.Key.ShardIndex < row.Digests.Count
        && BinaryPrimitives.ReadUInt128BigEndian(row.Digests[(int)shard.Key.ShardIndex].Span) == shard.Digest;

    private async Task<bool> IsThereAsync(DataRow row, ShardKey key, CancellationToken cancel)
    {
        IReadOnlyList<ShardRow?> named = await parts.Shards.StatAsync(new StatShardsRequest(row.Placement[(int)key.ShardIndex], [key]), cancel).ConfigureAwait(false);
        return named[0] is not null;
    }
}
