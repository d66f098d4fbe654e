using Akka.Configuration;

namespace Predastore.Actors.Health;

/// <summary>The values of <c>predastore.slow</c>, which <c>hocon/predastore.conf</c> explains.</summary>
internal sealed record SlowSettings(TimeSpan NodeLatency, TimeSpan DiskLatency, TimeSpan RecoverAfter, TimeSpan WarmUp)
{
    public static SlowSettings From(Config config)
    {
        return new(Read("node-latency"), Read("disk-latency"), Read("recover-after"), Read("warm-up"));

        TimeSpan Read(string name) => config.GetTimeSpan($"predastore.slow.{name}", allowInfinite: false);
    }
}
