using Akka.Hosting;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Remoting;

namespace Predastore.Actors.Nodes;

/// <summary>The third phase of a node's start: its metadata replica, if it has one, and access to those of other nodes.</summary>
internal sealed class MetadataPhase
{
    private volatile StraightRequests? _straight;

    public MetadataPhase(LocalPhase local, NetworkPhase network)
    {
        Others = new RemoteMetadata(network.Topology, network.Peers.SendAsync)
        {
            Straight = () => local.FeatureLevel >= Feature.StraightRequests ? _straight : null,
        };
        network.Composing += builder => builder.WithActors((system, _) => _straight
            = new StraightRequests(system.Settings.Setup.Get<ControlTransportSetup>().Value.Line, Replica?.Endpoint));
        Listeners = new NodeListeners(network.Peers, local.Addresses.DbNodes);
        if (local.Settings.ReplicaFolder is { } folder)
        {
            Replica = new NodeReplica(
                local.Settings, folder, local.Disk, local.Databases, network.Client, network.Service, Listeners.Local,
                HistoryLimits.From(local.Hocon), network.Topology);
            Replica.Machine.Quarantined += why => Log.Quarantined(local.Logger, why);
            local.Machine = Replica.Machine;
        }

        Access = new NodeMetadata(Replica?.Local, IsLocalNearest, Others, TimeProvider.System)
        {
            HasFailed = () => Replica is { StopsRequests: true },
            IsRebuilding = () => Replica is { IsRebuilding: true },
        };
    }

    public RemoteMetadata Others { get; }

    public NodeListeners Listeners { get; }

    public NodeReplica? Replica { get; }

    /// <summary>Uses the local replica while it responds, and else the others.</summary>
    public NodeMetadata Access { get; }

    private bool IsLocalNearest() => Replica is { Answers: true, Status.Leader: { } leader } && !Others.HasBetterPathTo(leader);
}
