using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using static Predastore.Host.Config.TransportChoice;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// Whether the shared transport may change. The nodes restart one at a time, so each one with the new transport must still reach
/// all that have the old one. Pure.
/// </summary>
internal static class TransportChange
{
    /// <param name="kind">The new setting, which differs from the present one.</param>
    /// <param name="nodes">The response of each node; an empty one if it is down.</param>
    /// <returns>Null if the change is safe.</returns>
    public static string? WhyNot(TransportChoice kind, IReadOnlyList<(uint Node, PeerResponse State)> nodes)
    {
        if (nodes.Count < 2)
            return null;
        if (kind != Auto)
        {
            return Numbers(one => one.State.Transport != kind && one.State.Transport != Auto) is { Length: > 0 } unable
                ? $"That transport would cut off nodes {unable}, which are down or use the other one. "
                    + "Apply kind = \"auto\" first, and check the transports with 's3d status --verbose'."
                : null;
        }

        return Numbers(one => one.State.IsAutoTls && nodes.Any(other => other.Node != one.Node && other.State.Transport == Quic))
            is { Length: > 0 } bound
            ? $"Nodes {bound} listen on one address, where auto means only TLS, so they would be cut off from those that still "
                + "use quic. Keep quic, or give all hosts kind = \"tls\" in their own --config file, restart them together, and "
                + "then repeat this change."
            : null;

        string Numbers(Func<(uint Node, PeerResponse State), bool> test)
            => string.Join(", ", nodes.Where(test).Select(one => one.Node).Order());
    }
}
