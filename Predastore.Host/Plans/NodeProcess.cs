using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Raft.Repair;
using Predastore.Http.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Plans;

/// <summary>What the nodes of a process share, and what outlives their restarts within it.</summary>
internal sealed class NodeProcess(ReservedPorts ports)
{
    private readonly ConcurrentDictionary<uint, RepairBackoff> _backoffs = [];
    private readonly Lazy<InProcessHub> _hub = new(() => new InProcessHub());

    /// <summary>Keeps the ports of clients open during a restart.</summary>
    public ReservedPorts Ports => ports;

    /// <summary>
    /// Called when a node has opened its ports for clients, and after each renewal, with the certificate that it presents to
    /// its own host. That is null without a certificate for clients.
    /// </summary>
    public Action<NodePlan, X509Certificate2?> Announce { get; init; } = (_, _) => { };

    public InProcessHub Hub => _hub.Value;

    public RepairBackoff BackoffOf(uint node) => _backoffs.GetOrAdd(node, _ => new RepairBackoff(TimeProvider.System));
}
