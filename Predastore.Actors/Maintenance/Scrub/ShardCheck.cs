using System.Buffers;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Maintenance.Scrub;

/// <summary>
/// Opens every fragment of a stored shard: extent headers as the index has them, fragment headers, tags, length and digest as the row has
/// them.
/// </summary>
internal static class ShardCheck
{
    /// <summary>Null if the shard is what was written; else what is wrong with it, in one line.</summary>
    /// <param name="reader">The shard.</param>
    /// <param name="row">Its row.</param>
    /// <param name="shard">Its index.</param>
    /// <param name="key">The data key of the row.</param>
    /// <param name="pace">Called with the bytes that are read next.</param>
    /// <param name="cancel">Ends it.</param>
    /// <exception cref="IOException">It cannot be read, or an extent header is damaged.</exception>
    public static async Task<string?> RunAsync(
        ShardReader reader, DataRow row, uint shard, DataKey key, Func<long, Task> pace, CancellationToken cancel)
    {
        using var verifier = new ShardVerifier(row, shard, key);
        if (reader.Length != verifier.Length)
            return $"it has {reader.Length} bytes instead of {verifier.Length}";

        // Only the blocking check says what is wrong.
        if (!await reader.HasHeadersAsync().ConfigureAwait(false))
            reader.CheckHeaders();
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ShardVerifier.StepBytesMax);
        try
        {
            while (verifier.NextStep is { Length: > 0 } step)
            {
                await pace(step.Length).ConfigureAwait(false);
                Memory<byte> bytes = buffer.AsMemory(0, step.Length);
                if (await reader.ReadAsync(step.Offset, bytes, cancel).ConfigureAwait(false) != bytes.Length)
                    return $"it ends before byte {step.Offset + step.Length}";
                if (verifier.Take(bytes.Span) is { } fault)
                    return fault;
            }

            return verifier.Finish();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
