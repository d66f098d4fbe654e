using Predastore.Shards.Transport;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Clusters whose data port has no TCP listener, so that a fault of QUIC cannot hide behind the fallback.</summary>
internal static class QuicOnly
{
    /// <summary>Skips the test if the library is missing.</summary>
    public static ClusterShape Of(ClusterShape shape)
    {
        Skip.IfNot(QuicSupport.IsSupported, "the native library libmsquic is not on this machine");
        return shape with { Transport = "quic" };
    }

    public static Task WaitConnectedAsync(ServerHosts cluster)
        => Task.WhenAll(cluster.Nodes.Select(node => Wait.UntilAsync(
            async () => (await cluster.StatusAsync(node)).Transports.Count(row => row.Kind == "quic") == cluster.Shape.Nodes - 1,
            TimeSpan.FromMinutes(1), $"node {node} reaches all others over QUIC")));
}
