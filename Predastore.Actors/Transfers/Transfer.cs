using Google.Protobuf;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Transfers;

/// <summary>
/// The leader's end of a transfer that another node runs. The worker moves only bytes that the leader has granted, so one
/// bandwidth limit holds for all nodes. Not thread-safe.
/// </summary>
internal sealed class Transfer(
    TransferDispatcher dispatcher, ITransferNodes nodes, uint node, long bytes, Func<long, CancellationToken, Task> throttle,
    long aheadBytes, TimeProvider time)
{
    // Bytes are granted ahead, or each read of the worker would cost a round trip.
    private const long AheadBytesMax = 16 << 20;
    private const ulong GrantsPerSecond = 20;

    private long _grantedBytes;
    private bool _hasWorkerEnded;

    public uint Node => node;

    /// <summary>While this is false, the worker cannot have sent the last byte. That byte is never granted ahead.</summary>
    public bool IsFullyGranted => _grantedBytes >= bytes;

    /// <summary>How many bytes to grant ahead under a bandwidth limit, where 0 is no limit.</summary>
    public static long AheadBytesOf(ulong bytesPerSecond)
        => bytesPerSecond == 0 ? AheadBytesMax : (long)Math.Min(AheadBytesMax, bytesPerSecond / GrantsPerSecond);

    /// <summary>Returns the result of the worker's <see cref="TransferHandler"/>.</summary>
    /// <exception cref="TransferException">The worker has failed, or does not respond.</exception>
    public async Task<ByteString> RunAsync(TransferKind kind, IMessage task, CancellationToken cancel)
    {
        try
        {
            MessageExchange exchange = await TurnAsync(limit => nodes.OpenAsync(node, limit).AsTask(), cancel)
                .ConfigureAwait(false);
            await using (exchange.ConfigureAwait(false))
            {
                var start = new TransferStart { Kind = kind, Task = task.ToByteString() };
                TransferReport last = await ExchangeAsync(exchange, start, cancel).ConfigureAwait(false);
                _hasWorkerEnded = true;
                await CloseAsync(exchange, cancel).ConfigureAwait(false);
                if (last.Failure is { } failure)
                    throw new TransferException(failure);
                dispatcher.OnCompleted(node);
                return last.Result;
            }
        }
        catch (TransferException error) when (error.Failure.BlamesNode)
        {
            dispatcher.Suspend(node, error.Message);
            throw;
        }
    }

    /// <summary>As <see cref="RunAsync"/>, for a transfer that may be repeated. Returns false if it has failed.</summary>
    public async Task<bool> TryRunAsync(TransferKind kind, IMessage task, CancellationToken cancel)
    {
        try
        {
            await RunAsync(kind, task, cancel).ConfigureAwait(false);
            return true;
        }
        catch (TransferException)
        {
            return false;
        }
    }

    /// <summary>After a failure, waits until a worker that was cut off must have given the transfer up.</summary>
    public Task WaitForWorkerToEndAsync(CancellationToken cancel)
        => _hasWorkerEnded
            ? Task.CompletedTask
            : Task.Delay(TransferProtocol.TurnMax + TransferProtocol.SilenceMax, time, cancel);

    // Returns the report that has the result or the failure.
    private async Task<TransferReport> ExchangeAsync(MessageExchange exchange, IMessage message, CancellationToken cancel)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task<long>? grant = null;
        try
        {
            while (true)
            {
                TransferReport report = await TurnAsync(limit => AskAsync(exchange, message, limit), cancel)
                    .ConfigureAwait(false);
                if (report.HasResult || report.Failure is not null)
                    return report;
                message = new TransferGrant();
                if (report.WantedBytes == 0)
                    continue;
                grant ??= GrantAsync((long)report.WantedBytes, ended.Token);
                await TransferProtocol.WaitOneTurnAsync(grant, time, cancel).ConfigureAwait(false);
                if (!grant.IsCompleted)
                    continue;
                long granted = await grant.ConfigureAwait(false);
                (message, grant, _grantedBytes) = (new TransferGrant { Bytes = (ulong)granted }, null, _grantedBytes + granted);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await (grant ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<TransferReport> AskAsync(MessageExchange exchange, IMessage message, CancellationToken cancel)
    {
        await TransferProtocol.WriteAsync(exchange.Output, message, cancel).ConfigureAwait(false);
        Stream reply = await exchange.ReplyAsync(cancel).ConfigureAwait(false);
        return await TransferProtocol.ReadAsync(reply, TransferReport.Parser, cancel).ConfigureAwait(false);
    }

    private async Task<long> GrantAsync(long wanted, CancellationToken cancel)
    {
        long granted = wanted + Math.Clamp(bytes - 1 - _grantedBytes - wanted, 0, aheadBytes);
        await throttle(granted, cancel).ConfigureAwait(false);
        return granted;
    }

    // An orderly end keeps the connection for the next transfer. The result is valid without it.
    private async Task CloseAsync(MessageExchange exchange, CancellationToken cancel)
    {
        Task closing = TurnAsync(
            async limit =>
            {
                await exchange.CompleteAsync(limit).ConfigureAwait(false);
                return await exchange.ReadAllAsync(0, limit).ConfigureAwait(false);
            },
            cancel);
        await closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<T> TurnAsync<T>(Func<CancellationToken, Task<T>> turn, CancellationToken cancel)
    {
        try
        {
            return await TransferProtocol.TurnAsync(turn, time, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or ShardException)
        {
            cancel.ThrowIfCancellationRequested();
            throw new TransferException(error, blamesNode: true);
        }
    }
}
