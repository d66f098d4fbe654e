using Predastore.Shards.Crypto;

namespace Predastore.Shards.Protocol;

public sealed partial class ShardServer
{
    // Whole fragments, or the reader of a piece would wait for the next frame to get its last few bytes.
    private const int LargeGetFrameBytes = 32 * FragmentLayout.FragmentBytesMax;
    private const int SmallGetFrameBytes = 4 * FragmentLayout.FragmentBytesMax;

    private int _gets;

    private async Task GetAsync(ServerExchange exchange, FrameHeader header, CancellationToken cancel)
    {
        GetShardRequest get = Wire.DecodeGetShard(await ControlAsync(exchange, header, last: true, cancel).ConfigureAwait(false));
        IShardSource source = await service.OpenShardAsync(get, exchange.Peer, cancel).ConfigureAwait(false)
            ?? throw new ShardException(ShardError.NotFound, "the shard is not on this disk");
        await using (source.ConfigureAwait(false))
        {
            if (get.Offset > source.Length)
                throw new ShardException(ShardError.Malformed, $"offset {get.Offset} is past the end of a shard of {source.Length} bytes");
            long left = source.Length - get.Offset;
            if (get.Length != GetShardRequest.ToEnd) left = Math.Min(left, get.Length);
            byte[] found = Wire.EncodeFound(source.Length, left, source.AttemptId);
            await exchange.Writer.WriteAsync(FrameType.Found, found, last: left == 0, cancel).ConfigureAwait(false);
            if (left == 0) return;
            int frameBytes = Interlocked.Increment(ref _gets) <= _options.LargeGetsMax ? LargeGetFrameBytes : SmallGetFrameBytes;
            try
            {
                await SendAsync(exchange, source, get.Offset, left, frameBytes, cancel).ConfigureAwait(false);
            }
            finally
            {
                Interlocked.Decrement(ref _gets);
            }
        }
    }

    private static async Task SendAsync(
        ServerExchange exchange, IShardSource source, long offset, long left, int frameBytes, CancellationToken cancel)
    {
        byte[] buffer = TransferArrays.Pool.Rent(FrameWriter.InPlaceRoom + (int)Math.Min(left, frameBytes));
        while (left > 0)
        {
            int part = (int)Math.Min(left, frameBytes);
            Memory<byte> body = buffer.AsMemory(FrameWriter.InPlaceRoom, part);
            for (int filled = 0; filled < part;)
            {
                int read = await source.ReadAsync(offset + filled, body[filled..], cancel).ConfigureAwait(false);
                if (read == 0) throw new InvalidOperationException($"the shard ends at {offset + filled}, before the length in its row");
                filled += read;
            }
            offset += part;
            left -= part;
            await exchange.Writer.WriteInPlaceAsync(FrameType.Data, buffer, part, last: left == 0, cancel).ConfigureAwait(false);
        }
        // Do not do this in a finally block: after a failed read or write the buffer may still be in use.
        TransferArrays.Pool.Return(buffer);
    }
}
