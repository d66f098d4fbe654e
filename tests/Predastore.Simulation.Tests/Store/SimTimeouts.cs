using Akka.Configuration;
using Predastore.Actors.Hosting;
using Predastore.Shards.Transport;

namespace Predastore.Simulation.Tests.Store;

/// <summary>The timeouts of the models of membership and connections. Production code always has its own.</summary>
internal sealed record SimTimeouts(long UnreachableMs, long DialMs, long StreamIdleMs)
{
    /// <summary>Brief faults also reach these.</summary>
    public static SimTimeouts Short { get; } = new(2_500, 3_000, 10_000);

    public static SimTimeouts Production { get; } = Read();

    private static SimTimeouts Read()
    {
        Config cluster = NodeConfiguration.Load(TimingProfile.Production)
            .WithFallback(ConfigurationFactory.FromResource<Akka.Cluster.Cluster>("Akka.Cluster.Configuration.Cluster.conf"))
            .GetConfig("akka.cluster");
        Config detector = cluster.GetConfig("failure-detector");

        // The latest verdict after steady heartbeats. The detector's threshold is reached within six deviations.
        TimeSpan unreachable = detector.GetTimeSpan("heartbeat-interval") + detector.GetTimeSpan("acceptable-heartbeat-pause")
            + (6 * detector.GetTimeSpan("min-std-deviation")) + cluster.GetTimeSpan("unreachable-nodes-reaper-interval");
        var transport = new TransportOptions();
        return new(Ms(unreachable), Ms(transport.DialTimeout), Ms(transport.StreamIdle));

        static long Ms(TimeSpan time) => (long)time.TotalMilliseconds;
    }
}
