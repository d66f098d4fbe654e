using System.Diagnostics;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Shards;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Runs the consistency check of many partitions at once, in a few lanes on each node. If another node fails, its lane is dropped
/// and its partition goes to the next free lane. Invariant: the result is the sum of one complete <see cref="Census"/> of each
/// partition from its <c>From</c> to its <c>Next</c>.
/// </summary>
/// <param name="self">This node. Its lanes are never dropped: their errors end the check.</param>
/// <param name="cluster">The disks that each partition must cover.</param>
/// <param name="check">Checks a partition on this node.</param>
/// <param name="ask">Asks the <see cref="CensusWorker"/> of another node; returns null if it does not answer in time.</param>
/// <param name="log">Gets the lanes that are dropped.</param>
internal sealed class SpreadCensus(
    uint self, ClusterView cluster, Func<uint, CancellationToken, Task<CensusResult>> check,
    Func<uint, CensusRequest, CancellationToken, Task<CensusReply?>> ask, ILogger log)
{
    public const int LanesMax = 8;

    // A node that is busy for a few seconds should not lose an hour of work.
    private const int UnansweredMax = 5;

    /// <summary>The other nodes that take part.</summary>
    public required IReadOnlyList<uint> Others { get; init; }

    /// <summary>Partitions that a node checks at once. Half of the cores are left to the clients.</summary>
    public int Lanes { get; init; } = Math.Clamp(MachineLimits.Current.Cores / 2, 1, LanesMax);

    /// <inheritdoc cref="Census.RowsOfStep"/>
    public required long RowsOfStep { get; init; }

    /// <summary>Checks all partitions. With <paramref name="from"/>, it begins no further one once the count is long.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task<CensusResult> RunAsync(uint? from, CancellationToken cancel)
    {
        long started = Stopwatch.GetTimestamp();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var free = new Queue<Lane>(
            Enumerable.Range(0, Lanes).SelectMany(lane => Others.Prepend(self).Select(node => new Lane(node, (uint)lane))));
        Dictionary<Task<CensusResult?>, (Lane Lane, uint Partition)> running = [];
        SortedDictionary<uint, CensusResult> results = [];
        Queue<uint> failed = [];
        uint next = from ?? 0;
        try
        {
            while (true)
            {
                bool goesOn = from is null || results.Values.Sum(result => result.Rows) < RowsOfStep;
                while (free.Count > 0 && (failed.Count > 0 || (goesOn && next < Census.Partitions)))
                {
                    (Lane Lane, uint Partition) work = (free.Dequeue(), failed.Count > 0 ? failed.Dequeue() : next++);
                    running.Add(Task.Run(() => CheckAsync(work.Lane, work.Partition, stop.Token), CancellationToken.None), work);
                }

                if (running.Count == 0)
                    break;
                Task<CensusResult?> ended = await Task.WhenAny(running.Keys).ConfigureAwait(false);
                running.Remove(ended, out (Lane Lane, uint Partition) done);
                if (await ended.ConfigureAwait(false) is { } result)
                {
                    results.Add(done.Partition, result);
                    free.Enqueue(done.Lane);
                }
                else
                {
                    Log.CensusRepeated(log, done.Lane.Node, done.Partition);
                    failed.Enqueue(done.Partition);
                }
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running.Keys.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return results.Values.Aggregate((sum, more) => sum.Plus(more)) with
        {
            AnsweredBy = self,
            From = from ?? 0,
            Next = next < Census.Partitions ? next : null,
            Seconds = Math.Round(Stopwatch.GetElapsedTime(started).TotalSeconds, 3),
        };
    }

    private async Task<CensusResult?> CheckAsync(Lane lane, uint partition, CancellationToken cancel)
    {
        if (lane.Node == self)
            return await check(partition, cancel).ConfigureAwait(false);

        var id = ByteString.CopyFrom(Entropy.NewGuid().ToByteArray());
        var request = new CensusRequest { Lane = lane.Number, Id = id, Partition = partition, Begins = true };
        for (int unanswered = 0; unanswered < UnansweredMax;)
        {
            cancel.ThrowIfCancellationRequested();
            CensusReply? reply = await ask(lane.Node, request, cancel).ConfigureAwait(false);
            if (reply is { IsRunning: false })
                return reply.Count is { } count && HasAllDisks(count) ? CensusFormat.ToResult(count) : null;
            request.Begins &= reply is null;
            unanswered = reply is null ? unanswered + 1 : 0;
        }

        return null;
    }

    // The other node may not have heard of a new disk yet.
    private bool HasAllDisks(PartitionCount count)
        => !Census.StoragesOf(cluster).Except(count.Disks.Select(disk => disk.Storage)).Any();

    private readonly record struct Lane(uint Node, uint Number);
}
