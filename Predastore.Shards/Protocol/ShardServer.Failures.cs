using Predastore.Shards.Transport;

namespace Predastore.Shards.Protocol;

public sealed partial class ShardServer
{
    // Answers a failure with an Error frame where the stream still works; otherwise the stream is aborted.
    private async Task FailAsync(ServerExchange exchange, Exception failure, CancellationToken cancel)
    {
        if (failure is not ShardException { Error: ShardError.NotFound }) _options.Failed?.Invoke(exchange.Peer, failure);
        if (failure is TransportException or OperationCanceledException || exchange.Writer.Ended)
        {
            exchange.Stream.Abort();
            return;
        }
        byte[] answer = failure switch
        {
            ShardException refused => Wire.EncodeError(refused.Error, refused.Message),
            FrameException { Fault: FrameFault.TooLong } broken => Wire.EncodeError(ShardError.TooLarge, broken.Message),
            FrameException broken => Wire.EncodeError(ShardError.Malformed, broken.Message),
            // The text of an unknown exception may contain a path, so do not send it to the peer.
            _ => Wire.EncodeError(ShardError.Failed, "the request failed on the other node"),
        };
        try
        {
            await exchange.EndAsync(FrameType.Error, answer, cancel).ConfigureAwait(false);
            await DrainAsync(exchange, cancel).ConfigureAwait(false);
        }
        catch (Exception)
        {
            exchange.Stream.Abort();
        }
    }

    /// <summary>
    /// Goes on reading after an early answer. If the connection were closed with unread bytes, TCP would reset it, and the answer could be lost. A
    /// peer that ends its side in time keeps the connection.
    /// </summary>
    private async Task DrainAsync(ServerExchange exchange, CancellationToken cancel)
    {
        if (exchange.Reader.Ended) return;
        using var limit = new Deadline(_options.DrainTimeout, _options.Time, cancel);
        byte[] waste = new byte[16 << 10];
        long left = ProtocolLimits.DrainBytesMax;
        try
        {
            while (!exchange.Reader.Ended && left > 0)
            {
                if (exchange.Reader.Faulted)
                {
                    int raw = await exchange.Stream.ReadAsync(waste, limit.Token).ConfigureAwait(false);
                    if (raw == 0)
                    {
                        // Otherwise the stream is aborted, and QUIC drops the answer if the peer has not read it yet.
                        exchange.Stream.CompleteReads();
                        return;
                    }

                    left -= raw;
                    continue;
                }
                int read = await exchange.Reader.ReadBodyAsync(waste, limit.Token).ConfigureAwait(false);
                left -= read;
                if (read > 0) continue;
                await exchange.Reader.NextAsync(limit.Token).ConfigureAwait(false);
                left -= FrameHeader.Size;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
        }
        if (!exchange.Reader.Ended) exchange.Stream.Abort();
    }
}
