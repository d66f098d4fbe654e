using Predastore.Actors.Hosting;
using Predastore.Simulation.Tests.Store;
using Predastore.Testing;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// One life of a node of a <see cref="SimCluster"/>, and its clock. Nothing that it waits for comes after its death.
/// </summary>
internal sealed class SimNode : TimeProvider
{
    private readonly ReplicationWorld _world;

    public SimNode(ReplicationWorld world, SimCluster cluster)
    {
        (_world, Cluster) = (world, cluster);
        Store = new MemoryReplicationStore(world, this);
    }

    public SimCluster Cluster { get; }

    public MemoryReplicationStore Store { get; }

    public bool Alive { get; set; } = true;

    /// <summary>How far this clock is from that of its cluster.</summary>
    public long OffsetMs { get; set; }

    public long NowMs => _world.NowMs + Cluster.OffsetMs + OffsetMs;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _world.NowMs * TimeSpan.TicksPerMillisecond;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Cluster.Saw(NowMs));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        => new VirtualTimer((due, action) => After((long)due.TotalMilliseconds, action), () => callback(state))
            .Start(dueTime, period);

    public void After(long ms, Action action) => _world.Clock.After(ms, () =>
    {
        if (Alive)
            action();
    });

    public Task DelayAsync(long ms)
    {
        var done = new TaskCompletionSource();
        After(ms, done.SetResult);
        return done.Task;
    }

    /// <summary>Runs the rounds of a job as its host does. A fault that the job does not tolerate ends the simulation.</summary>
    public async Task RunAsync(Job job, CancellationToken cancel)
    {
        await DelayAsync((long)job.FirstPause.TotalMilliseconds);
        while (!cancel.IsCancellationRequested)
        {
            var round = new JobRound(cancel);
            try
            {
                await job.Round(round);
            }
            catch (Exception error) when (cancel.IsCancellationRequested || job.Tolerates(error))
            {
                _world.Trace(() => $"{Cluster.Name} {job.Name}: {error.Message}");
            }

            if (round.IsLast)
                return;
            await DelayAsync((long)(round.Pause ?? job.Pause).TotalMilliseconds);
        }
    }
}
