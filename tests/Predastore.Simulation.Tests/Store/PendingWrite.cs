using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Testing.Linearizability;

namespace Predastore.Simulation.Tests.Store;

/// <summary>A write whose client has no answer. It fails with an error, with its gateway, or when the client gives up.</summary>
internal sealed class PendingWrite(SimProcess gateway, string name, long start, KeyOperation operation)
{
    private long? _failedAt;

    public string Name => name;

    public long Start => start;

    public KeyOperation Operation => operation;

    public bool HasFailed => _failedAt is not null;

    public long End => Math.Min(_failedAt ?? Timed<KeyOperation>.Open, gateway.DiedAt ?? Timed<KeyOperation>.Open);

    /// <summary>A frozen gateway gets the cancellation late, but its kernel knows at once that the client has gone.</summary>
    public async Task<CommandResult> RunAsync(
        Func<CancellationToken, Task<CommandResult>> run, VirtualClock clock, int? patienceMs)
    {
        using var aborted = new CancellationTokenSource();
        using ClientPresence presence = ClientPresence.Begin(() => HasFailed);
        bool hasEnded = false;
        if (patienceMs is { } ms)
            clock.After(ms, GiveUp);
        try
        {
            return await run(aborted.Token);
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            _failedAt ??= clock.Now;
            throw error as StoreException ?? new StoreException(StoreFailure.Unknown, "the client has gone");
        }
        finally
        {
            hasEnded = true;
        }

        void GiveUp()
        {
            if (hasEnded)
                return;
            _failedAt = clock.Now;
            gateway.After(20, () =>
            {
                if (!hasEnded)
                    aborted.Cancel();
            });
        }
    }
}
