using System.Collections.Concurrent;
using Google.Protobuf;
using Predastore.Actors.Objects;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Transfers;

/// <summary>
/// Runs the transfers that the leader hands to this node. A transfer lasts only as long as its exchange, so it ends when the
/// leader stops its job, dies or is cut off. Thread-safe.
/// </summary>
public sealed class TransferWorker(TimeProvider time)
{
    /// <summary>The leader runs any further transfer itself.</summary>
    public const int RunningMax = 32;

    private readonly ConcurrentDictionary<TransferKind, TransferHandler> _handlers = [];
    private readonly Permits _running = new(RunningMax);

    /// <inheritdoc cref="ITransferNodes.Serve"/>
    public void Serve(TransferKind kind, TransferHandler handler) => _handlers[kind] = handler;

    /// <summary>Serves the exchange of one transfer.</summary>
    public async ValueTask HandleAsync(Stream input, Stream output, CancellationToken cancel)
    {
        TransferStart start = await TransferProtocol
            .TurnAsync(limit => TransferProtocol.ReadAsync(input, TransferStart.Parser, limit), time, cancel)
            .ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var credit = new TransferCredit(ended.Token);
        Task<TransferReport> work = RunAsync(start, credit, ended.Token);
        try
        {
            while (true)
            {
                await TransferProtocol.WaitOneTurnAsync(Task.WhenAny(work, credit.Exhausted), time, cancel).ConfigureAwait(false);
                if (work.IsCompleted)
                    break;
                var report = new TransferReport { WantedBytes = (ulong)credit.WantedBytes };
                TransferGrant grant = await TransferProtocol.TurnAsync(limit => AskAsync(report, limit), time, cancel)
                    .ConfigureAwait(false);
                credit.Add((long)grant.Bytes);
            }

            await TransferProtocol.WriteAsync(output, await work.ConfigureAwait(false), cancel).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await ((Task)work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<TransferGrant> AskAsync(TransferReport report, CancellationToken limit)
        {
            long askedAt = time.GetTimestamp();
            await TransferProtocol.WriteAsync(output, report, limit).ConfigureAwait(false);
            TransferGrant grant = await TransferProtocol.ReadAsync(input, TransferGrant.Parser, limit).ConfigureAwait(false);

            // A node that was frozen finds the grant in its socket. It must not complete a write that the leader has repeated.
            return grant.Bytes == 0 || time.GetElapsedTime(askedAt) < TransferProtocol.GrantAgeMax
                ? grant
                : throw new ShardException(ShardError.Unavailable, "the node has received a grant of bytes too late");
        }
    }

    private async Task<TransferReport> RunAsync(TransferStart start, TransferCredit credit, CancellationToken cancel)
    {
        if (!_handlers.TryGetValue(start.Kind, out TransferHandler? handler))
            return new() { Failure = new() { Text = "the node is starting, or lacks this kind of transfer", BlamesNode = true } };
        using IDisposable? permit = _running.TryTake(1);
        if (permit is null)
            return new() { Failure = new() { Text = $"the node already runs {RunningMax} transfers" } };
        try
        {
            // Work that never has to wait would otherwise delay the reports.
            ByteString result = await Task.Run(() => handler(start.Task, credit.TakeAsync, cancel), cancel).ConfigureAwait(false);
            return new TransferReport { Result = result };
        }
        catch (TransferException error)
        {
            return new TransferReport { Failure = error.Failure };
        }
    }
}
