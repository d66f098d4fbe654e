using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using static Predastore.Host.Config.TransportChoice;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// The rules for a change of the shared transport. The nodes restart one at a time, so each one with the new transport must
/// still reach all that have the old one. The way between quic and tls leads through auto, which is never refused. Pure.
/// </summary>
internal static class TransportChange
{
    /// <param name="kind">The new setting: quic or tls.</param>
    /// <param name="nodes">What each node depends on; null if it is down.</param>
    /// <returns>Null if the change is safe.</returns>
    public static string? WhyNot(TransportChoice kind, IReadOnlyList<(uint Node, TransportChoice? Uses)> nodes)
    {
        uint[] unable = [.. nodes.Where(one => one.Uses != kind && one.Uses != Auto).Select(one => one.Node).Order()];
        return nodes.Count < 2 || unable is [] ? null
            : $"That transport would cut off nodes {string.Join(", ", unable)}, which are down or use the other one. "
                + "Apply kind = \"auto\" first, and check the transports with 's3d status --verbose'.";
    }

    /// <summary>
    /// True if a host that listens on one address narrows auto to TLS. QUIC takes its port on all addresses, which the nodes of
    /// one machine cannot share. But a host that comes from quic has had that port, and the others may still have nothing else.
    /// </summary>
    /// <param name="kind">The setting of this start.</param>
    /// <param name="before">The settings with which the host last became ready.</param>
    public static bool IsTlsOnOneAddress(TransportChoice kind, SharedSettings? before)
        => kind == Auto && before?.Values().Of(NodeSetting.TransportKind) != Quic;
}
