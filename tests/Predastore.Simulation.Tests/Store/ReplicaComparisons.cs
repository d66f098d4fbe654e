using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;

namespace Predastore.Simulation.Tests.Store;

/// <summary>Compares the replicas again and again during the trouble. <see cref="FalseAlarms"/> fails on a divergence.</summary>
internal sealed class ReplicaComparisons(SimWorld world)
{
    private const int RoundMs = 400, RoundsPerRequest = 5, RangeBytes = 4 << 10;

    /// <summary>The log indexes at which two or more replicas were seen to have reported a hash.</summary>
    public HashSet<ulong> Compared { get; } = [];

    /// <summary>True if one of those comparisons began after the first key.</summary>
    public bool HasContinuedPass { get; private set; }

    public void Start(SimProcess process, Func<bool> isOn)
    {
        if (process.Replica is not { } replica)
            return;

        int rounds = 0;
        Job job = new ReplicaComparer(replica.Door, replica.Machine, process.Maintenance, NullLogger.Instance)
        {
            RequestedAt = () => ++rounds % RoundsPerRequest == 0 ? Request() : 0,
            RangeBytes = RangeBytes,
        }.Job;
        process.Every(RoundMs, () => isOn() ? world.GuardAsync(RoundAsync()) : Task.CompletedTask);

        ulong Request()
        {
            ReplicaComparisonRow last = replica.Machine.Peek(new Query { GetCluster = new() { Comparison = true } }).Comparison;
            if (last.Replicas.Count(one => !one.Hash.IsEmpty) > 1)
            {
                Compared.Add(last.Index);
                HasContinuedPass |= last.Range is { From.IsEmpty: false };
            }

            return replica.Applied;
        }

        async Task RoundAsync()
        {
            try
            {
                await job.Round(new JobRound(CancellationToken.None));
            }
            catch (Exception error) when (error is ExpectedFault or IOException)
            {
                // The simulated disk has failed a read.
            }
        }
    }
}
