using System.Buffers;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>The bytes of a shard cannot be had from where the row has them: missing, damaged, or on a disk that fails.</summary>
internal sealed class SourceException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>
/// Copies the sealed bytes of a shard to another disk. It verifies them on the way and commits only what the row names, because disks are often
/// drained when they begin to fail.
/// </summary>
internal sealed class ShardMover(MaintenanceParts parts)
{
    /// <summary>Copies a shard and makes it durable at its target.</summary>
    /// <param name="row">The row as just read.</param>
    /// <param name="key">Its data key.</param>
    /// <param name="move">Where from, and where to.</param>
    /// <param name="writeId">Names the new extent.</param>
    /// <param name="cancel">Ends the work; nothing half-done stays.</param>
    /// <exception cref="ShardException">The target failed, or the source is busy.</exception>
    /// <exception cref="SourceException">The source failed, or holds other bytes than the row names.</exception>
    public async Task<PutShardRequest> CopyAsync(DataRow row, DataKey key, ShardMove move, ulong writeId, CancellationToken cancel)
    {
        using var verifier = new ShardVerifier(row, move.Shard, key);
        var put = new PutShardRequest(
            new ObjectHash(row.ObjectHash.Span), move.Shard, writeId, Entropy.NewGuid(), (ushort)row.DataShards, (ushort)row.ParityShards, move.To,
            verifier.Length);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ShardVerifier.StepBytesMax);
        try
        {
            await using IShardSink sink = await parts.Shards.BeginPutAsync(put, cancel).ConfigureAwait(false);
            while (verifier.NextStep is { Length: > 0 } step)
            {
                Memory<byte> bytes = buffer.AsMemory(0, step.Length);
                await parts.Pace.TakeAsync([(move.From, bytes.Length), (move.To, bytes.Length)], cancel).ConfigureAwait(false);
                await ReadAsync(move.From, put.Key, step.Offset, bytes, cancel).ConfigureAwait(false);
                Require(verifier.Take(bytes.Span));
                await sink.WriteAsync(bytes, cancel).ConfigureAwait(false);
            }

            Require(verifier.Finish());
            if (!Planted.Has(PlantedBug.MoveNotCommitted))
                await sink.CommitAsync(verifier.Length, Digests.ToNumber(row.Digests[(int)move.Shard].Span), cancel).ConfigureAwait(false);
            return put;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static void Require(string? fault)
    {
        if (fault is not null)
            throw new SourceException(fault);
    }

    private async Task ReadAsync(uint from, ShardKey shard, long offset, Memory<byte> bytes, CancellationToken cancel)
    {
        try
        {
            await parts.Shards.ReadAsync(from, shard, offset, bytes, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or ShardException { Error: not ShardError.Busy })
        {
            throw new SourceException(error.Message, error);
        }
    }
}
