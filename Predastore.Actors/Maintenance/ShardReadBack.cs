using System.Buffers;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Reads all shards of a row from their disks, and has those healed that are missing or corrupted. Thread-safe.
/// </summary>
internal sealed class ShardReadBack(MaintenanceParts parts)
{
    private const int ShardsAtOnce = 4;

    /// <summary>
    /// Null if the row has the parity of the ring, and all its shards are intact. Else a clause that says why not.
    /// </summary>
    public async Task<string?> RunAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
    {
        if (row.Missing.Count > 0 || row.ParityShards < parts.Cluster.Require().Geometry.M)
            return "its copy lacks shards until it is healed";
        using DataKey key = parts.Keys.Unwrap(bucket, row.Keys);
        foreach (int[] shards in Enumerable.Range(0, row.Placement.Count).Chunk(ShardsAtOnce))
        {
            string?[] problems = await Task.WhenAll(shards.Select(shard => ReadAsync(row, key, (uint)shard, cancel)))
                .ConfigureAwait(false);
            if (Array.Find(problems, problem => problem is not null) is { } first)
                return first;
        }

        return null;
    }

    private async Task<string?> ReadAsync(DataRow row, DataKey key, uint shard, CancellationToken cancel)
    {
        uint disk = row.Placement[(int)shard];
        using var verifier = new ShardVerifier(row, shard, key);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ShardVerifier.StepBytesMax);
        try
        {
            string? fault = null;
            while (fault is null && verifier.NextStep is { Length: > 0 } step)
            {
                Memory<byte> bytes = buffer.AsMemory(0, step.Length);
                await parts.Shards.ReadAsync(disk, new(new ObjectHash(row.ObjectHash.Span), shard), step.Offset, bytes, cancel)
                    .ConfigureAwait(false);
                fault = verifier.Take(bytes.Span);
            }

            return (fault ?? verifier.Finish()) is null ? null : await HealAsync("damaged").ConfigureAwait(false);
        }
        catch (ShardException error) when (error.Error == ShardError.NotFound)
        {
            return await HealAsync("missing").ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or ShardException)
        {
            return $"disk {disk} does not return a shard of its copy";
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        async Task<string> HealAsync(string reason)
        {
            await parts.QueueAsync(row, [shard], reason, cancel).ConfigureAwait(false);
            return $"a shard of its copy is {reason} on disk {disk}, until it is healed";
        }
    }
}
