namespace Predastore.Shards.Protocol;

public sealed partial class ShardServer
{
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
            if (left > 0) await SendAsync(exchange, source, get.Offset, left, cancel).ConfigureAwait(false);
        }
    }

    private static async Task SendAsync(ServerExchange exchange, IShardSource source, long offset, long left, CancellationToken cancel)
    {
        byte[] buffer = TransferArrays.Pool.Rent(
            FrameWriter.InPlaceRoom + (int)Math.Min(left, ProtocolLimits.LastDataFrameBytes));
        while (left > 0)
        {
            int part = ProtocolLimits.FrameBytesOf(left);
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
