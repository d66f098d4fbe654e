using System.Collections.Concurrent;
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

    public InProcessHub Hub => _hub.Value;

    public RepairBackoff BackoffOf(uint node) => _backoffs.GetOrAdd(node, _ => new RepairBackoff(TimeProvider.System));
}
