using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <content>Moving shards to other storage ids.</content>
internal sealed partial class RowKeeper
{
    /// <summary>
    /// Moves shards: commits each on its new disk, then names all of them in the row at once. The old extents stay for running reads until orphan
    /// collection. Returns true if all shards moved.
    /// </summary>
    public async Task<bool> MoveAsync(RowTurn turn, IReadOnlyList<ShardMove> moves, CancellationToken cancel)
    {
        DataRow row = turn.Row!;
        string name = NameOf(row);
        try
        {
            // No bucket refers to the data any more, so it will soon be garbage.
            if (await parts.BucketAsync(row, cancel).ConfigureAwait(false) is not { } bucket)
                return false;
            using DataKey key = parts.Keys.Unwrap(bucket, row.Keys);
            List<PutShardRequest> puts = [];
            List<ShardTask> rebuild = [];
            foreach (ShardMove move in moves)
            {
                if (await TryCopyAsync(row, key, move, turn.WriteId, name, cancel).ConfigureAwait(false) is { } put)
                    puts.Add(put);
                else
                    rebuild.Add(new ShardTask(move.Shard, move.To, turn.WriteId));
            }

            int copied = puts.Count;
            if (rebuild.Count > 0)
            {
                IReadOnlyList<ShardOutcome> outcomes = await RebuildAsync(turn, bucket, rebuild, cancel).ConfigureAwait(false);
                puts.AddRange(Judge(outcomes, name).Select(outcome => outcome.Put));
            }

            if (puts.Count == 0 || await PlaceAsync(row, [.. puts], turn, name).ConfigureAwait(false) is null)
                return false;
            for (int i = 0; i < puts.Count; i++)
            {
                uint from = row.Placement[(int)puts[i].ShardIndex];
                Log.Moved(log, puts[i].ShardIndex, name, from, puts[i].StorageId);
                if (i < copied)
                    parts.Progress.Moved(puts[i].SizeHint);
                else
                    parts.Progress.Healed(puts[i].SizeHint);
            }

            return puts.Count == moves.Count;
        }
        catch (Exception error) when (IsExpected(error, cancel))
        {
            parts.Progress.Failed();
            Log.NotMoved(log, name, error.Message);
            return false;
        }
    }

    // Returns null if the bytes cannot be copied from their disk. They are then computed from the other shards.
    private async Task<PutShardRequest?> TryCopyAsync(
        DataRow row, DataKey key, ShardMove move, ulong writeId, string name, CancellationToken cancel)
    {
        if (!move.Readable)
            return null;
        try
        {
            return await _mover.CopyAsync(row, key, move, writeId, cancel).ConfigureAwait(false);
        }
        catch (ShardException error) when (error.Error == ShardError.Full)
        {
            _full[move.To] = parts.Time.GetTimestamp();
            throw;
        }
        catch (SourceException error)
        {
            Log.Fault(log, $"shard {move.Shard} of {name} on disk {move.From}: {error.Message}");
            return null;
        }
    }
}
