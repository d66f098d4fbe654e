using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Maintenance.Wire;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Checks partitions for the <see cref="SpreadCensus"/> of other nodes. A partition can take an hour, so the asking node repeats
/// its request until it has the result. A check stops when those requests stop. Thread-safe.
/// </summary>
internal sealed class CensusWorker(
    Func<uint, CancellationToken, Task<CensusResult>> check, TimeProvider time, ILogger log)
{
    /// <summary>A check that nobody asks about stops after this time.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    // Well below the time that a node has for an answer.
    private static readonly TimeSpan AnswerAfter = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Dictionary<(uint Node, uint Lane), Run> _runs = [];

    /// <summary>Begins a check, or says how it stands. A repeated request does no harm.</summary>
    public async Task<CensusReply> AnswerAsync(uint node, CensusRequest request, CancellationToken cancel)
    {
        if (RunOf(node, request) is not { } run)
            return new CensusReply();
        try
        {
            return await run.Reply.WaitAsync(AnswerAfter, time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new CensusReply { IsRunning = true };
        }
    }

    private Run? RunOf(uint node, CensusRequest request)
    {
        if (request is not { Lane: < SpreadCensus.LanesMax, Partition: < Census.Partitions })
            return null;
        lock (_lock)
        {
            Run? run = _runs.GetValueOrDefault((node, request.Lane));
            if (run?.Id != request.Id)
            {
                // Without this, a node that keeps restarting would begin the same partition for ever.
                if (!request.Begins)
                    return null;
                run?.Stop.CancelAfter(TimeSpan.Zero);
                var stop = new CancellationTokenSource(Lease, time);
                run = new Run(request.Id, stop, Task.Run(() => CheckAsync(request.Partition, stop.Token)));
                _runs[(node, request.Lane)] = run;
            }

            run!.Stop.CancelAfter(Lease);
            return run;
        }
    }

    private async Task<CensusReply> CheckAsync(uint partition, CancellationToken cancel)
    {
        try
        {
            return new CensusReply { Count = CensusFormat.ToMessage(await check(partition, cancel).ConfigureAwait(false)) };
        }
        catch (Exception error)
        {
            // The asking node repeats the partition, and reports the error if it gets it too.
            if (!cancel.IsCancellationRequested)
                Log.CensusFailed(log, partition, error.Message);
            return new CensusReply();
        }
    }

    private sealed record Run(ByteString Id, CancellationTokenSource Stop, Task<CensusReply> Reply);
}
