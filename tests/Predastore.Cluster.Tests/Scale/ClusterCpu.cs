using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Scale;

/// <summary>Measures the CPU time of all nodes of a cluster.</summary>
internal static class ClusterCpu
{
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(15);

    public static double Seconds(ServerHosts cluster) => cluster.Nodes.Sum(node =>
    {
        using var process = Process.GetProcessById(cluster[node].Pid);
        return process.TotalProcessorTime.TotalSeconds;
    });

    /// <summary>The median of some rounds, because work from before may still run in the first one.</summary>
    public static async Task<double> IdlePercentAsync(ServerHosts cluster, int count)
    {
        List<double> rounds = [];
        while (rounds.Count < count)
        {
            double before = Seconds(cluster);

            // This is the measurement, and no wait for something.
            await Task.Delay(Idle);
            rounds.Add(100 * (Seconds(cluster) - before) / Idle.TotalSeconds);
        }

        return rounds.Order().ElementAt(count / 2);
    }
}
