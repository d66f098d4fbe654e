namespace Predastore.Shards.Protocol;

public sealed partial class ShardServer
{
    // Well below the time that an upload gives a disk to accept its shard.
    private static readonly TimeSpan AcceptedDelayMax = TimeSpan.FromMilliseconds(100);

    private int _puts;

    private async Task PutAsync(ServerExchange exchange, FrameHeader header, CancellationToken cancel)
    {
        PutShardRequest put = Wire.DecodePutShard(await ControlAsync(exchange, header, last: false, cancel).ConfigureAwait(false));
        try
        {
            if (Interlocked.Increment(ref _puts) > _options.PutsMax)
                throw new ShardException(ShardError.Busy, $"this node is already receiving {_options.PutsMax} shards");
            await ReceiveShardAsync(exchange, put, cancel).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _puts);
        }
    }

    private async Task ReceiveShardAsync(ServerExchange exchange, PutShardRequest put, CancellationToken cancel)
    {
        IShardSink sink = await service.BeginPutAsync(put, exchange.Peer, cancel).ConfigureAwait(false);
        // If this method ends early for any reason, the sink is disposed without a commit, and that aborts the shard.
        await using (sink.ConfigureAwait(false))
        {
            exchange.Stream.AllowSilence(ProtocolLimits.UploadSilenceMax);
            await exchange.Writer.WriteAsync(FrameType.Accepted, default, last: false, cancel).ConfigureAwait(false);
            bool committed = await TakeAsync(exchange, sink, cancel).ConfigureAwait(false);
            await exchange.EndAsync(committed ? FrameType.Committed : FrameType.Abort, default, cancel).ConfigureAwait(false);
        }
    }

    // Data frames until the peer commits (true, and the shard is durable) or aborts (false).
    private async Task<bool> TakeAsync(ServerExchange exchange, IShardSink sink, CancellationToken cancel)
    {
        long received = 0;
        while (true)
        {
            ValueTask<FrameHeader> next = exchange.Reader.NextAsync(cancel);
            // The peer may be waiting for Accepted, so send it now. If all its frames have arrived, send Accepted together with the final answer.
            if (!next.IsCompleted) await exchange.Writer.FlushAsync(cancel).ConfigureAwait(false);
            FrameHeader header = await next.ConfigureAwait(false);
            switch (header.Type)
            {
                case FrameType.Data when !header.Last:
                    received += header.Length;
                    await AwaitAsync(exchange, TakeDataAsync(exchange, sink, cancel), cancel).ConfigureAwait(false);
                    break;
                case FrameType.Commit when header.Last:
                    (long length, UInt128 digest) =
                        Wire.DecodeCommit(await ControlAsync(exchange, header, last: true, cancel).ConfigureAwait(false));
                    if (length != received)
                        throw new ShardException(ShardError.Mismatch, $"{received} bytes arrived, but the commit names {length}");
                    await AwaitAsync(exchange, sink.CommitAsync(length, digest, cancel), cancel).ConfigureAwait(false);
                    return true;
                case FrameType.Abort when header.Last:
                    await exchange.Reader.EndEmptyAsync(header.Type, cancel).ConfigureAwait(false);
                    return false;
                default:
                    throw exchange.Reader.Unexpected(header.Type);
            }
        }
    }

    // Sends an Accepted that is still held back if the work is slow. Otherwise a busy disk would look like a silent one.
    private async ValueTask AwaitAsync(ServerExchange exchange, ValueTask work, CancellationToken cancel)
    {
        if (work.IsCompleted || !exchange.Writer.HasPending)
        {
            await work.ConfigureAwait(false);
            return;
        }

        Task working = work.AsTask();
        try
        {
            await working.WaitAsync(AcceptedDelayMax, _options.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!working.IsCompleted)
                await exchange.Writer.FlushAsync(cancel).ConfigureAwait(false);
        }
        finally
        {
            await working.ConfigureAwait(false);
        }
    }

    private static async ValueTask TakeDataAsync(ServerExchange exchange, IShardSink sink, CancellationToken cancel)
    {
        while (exchange.Reader.BodyLeft > 0)
        {
            Memory<byte> room = sink.GetBuffer();
            int length = Math.Min(exchange.Reader.BodyLeft, room.IsEmpty ? ProtocolLimits.LastDataFrameBytes : room.Length);

            // A slow upload holds no rented array between its frames. After a failure it may be in use, so it is not returned.
            byte[]? rented = room.IsEmpty ? TransferArrays.Pool.Rent(length) : null;
            Memory<byte> part = (rented ?? room)[..length];
            await exchange.Reader.ReadExactlyAsync(part, cancel).ConfigureAwait(false);
            await sink.WriteAsync(part, cancel).ConfigureAwait(false);
            if (rented is not null)
                TransferArrays.Pool.Return(rented);
        }
    }
}
