using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Nodes;

/// <summary>The fourth phase of a node's start: the object store, its maintenance, and the runner of background jobs.</summary>
internal sealed class ObjectPhase
{
    public ObjectPhase(LocalPhase local, NetworkPhase network, MetadataPhase metadata, ILoggerFactory loggers)
    {
        Layer = new ObjectLayer(new ObjectLayerBase(
            local.Node, metadata.Access, network.Shards, network.Topology, local.Masters, MaintenanceSettings.From(local.Hocon),
            TimeProvider.System)
        {
            Cluster = local.Cluster,
            Streams = network.Materializer,
            Fault = fault => ShardFaulted?.Invoke(fault),
            SettingLevels = local.Settings.SettingLevels,
            CopiesBytesMax = local.Settings.CopiesBytesMax,
            InlineBytesMax = local.Settings.InlineBytesMax,
            IsServing = () => Maintenance is { ClusterServes: true },
            ReplicaLevel = () => local.FeatureLevel,
        });
        Maintenance = new NodeMaintenance(Layer, network.Peers, local.Logger);
        Clocks = new ClockWatch(network.Peers, Layer.Clock, local.Logger);
        Readiness = new NodeReadiness(local.Settings.System, network.Keeper, metadata.Replica, metadata.Others, Layer, Clocks);
        Jobs = new BackgroundJobs(loggers.CreateLogger<BackgroundJobs>(), TimeProvider.System)
        {
            Leads = () => metadata.Replica is { Leads: true },
            IsPaused = () => !Readiness.Joined || local.Cluster.Current is not { Holds.PausesJobs: false },
            PausesDeletions = () => local.Cluster.Current is { Holds.PausesDeletions: true },
            Changes = () => metadata.Access.News?.Changes,
            Cursors = new JobCursors(metadata.Access, () => local.FeatureLevel, TimeProvider.System),
        };
    }

    /// <summary>Raised for each shard that a read finds missing or damaged.</summary>
    public event Action<ShardFault>? ShardFaulted;

    public ObjectLayer Layer { get; }

    public NodeMaintenance Maintenance { get; }

    public ClockWatch Clocks { get; }

    public NodeReadiness Readiness { get; }

    public BackgroundJobs Jobs { get; }
}
