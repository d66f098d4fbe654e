using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Shards.Metrics;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features;

/// <summary>What every <see cref="NodeFeature"/> may use of its node.</summary>
/// <param name="Plan">What it was started with.</param>
/// <param name="Membership">Connects it with the definition of its cluster.</param>
/// <param name="Node">Its actor side.</param>
/// <param name="Trust">Its certificates; null if it has no peer ports.</param>
/// <param name="Meters">Makes its meters.</param>
/// <param name="Loggers">Makes its loggers.</param>
/// <param name="Log">The logger of the node itself.</param>
internal sealed record NodeContext(
    NodePlan Plan, IMembership Membership, ClusterNode Node, ClusterTrust? Trust, NodeMeters Meters, ILoggerFactory Loggers,
    ILogger Log)
{
    // A node that is not ready by then waits for something that clients should not wait for.
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(30);

    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private readonly IReadOnlyList<uint> _nodes = Plan.Cluster.Nodes;

    /// <inheritdoc cref="NodeProcess.Announce"/>
    public required Action<NodePlan, X509Certificate2?> Announce { get; init; }

    public CurrentCluster Cluster { get; } = new(Plan, Membership, Node);

    public NodeStatusSource Status => field ??= new(Cluster, Node);

    /// <summary>The names of the nodes and disks now.</summary>
    public ClusterNames Names => ClusterNames.Of(Cluster, Node);

    /// <summary>True while the metadata can be used, and the cluster has formed.</summary>
    public bool HasJoined => Node.IsReady && Membership.IsFormed;

    public bool HasJustStarted => TimeProvider.System.GetElapsedTime(_startedAt) < StartMax;

    /// <summary>How many nodes take requests.</summary>
    public int ServingNodes => _nodes.Count(Node.Topology.IsUsable);

    /// <summary>The account that admin actions and imports use by default.</summary>
    public string RootAccount => Plan.Self.Accounts[0].AccountId;

    /// <summary>The same actions, whose messages also name the nodes and disks that they give by number.</summary>
    public IEnumerable<AdminAction> WithNames(IEnumerable<AdminAction> actions)
        => actions.Select(action => action.WithMessages(message => NameLegend.AddTo(message, () => Names)));

    /// <summary>The address of S3 for those who have sent no host name that the node could take.</summary>
    public Uri PublicUrl()
    {
        (string scheme, HostPort address) = Plan.Self.Ports.Main;
        if (HostAddress.IsWildcard(address.Host))
            address = address with { Host = Plan.OpensPeerPorts ? Plan.Cluster.HostOf(Plan.Node) : Dns.GetHostName() };
        return Plan.Of(NodeSetting.PublicUrl) ?? new Uri($"{scheme}://{address}");
    }
}
