using Akka.Configuration;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;

namespace Predastore.Actors.Nodes;

/// <summary>The first phase of a node's start: settings, keys and file access.</summary>
internal sealed class LocalPhase
{
    public LocalPhase(ClusterNodeSettings settings, ILoggerFactory loggers, CancellationToken stopping)
    {
        (Logger, Stopping) = (loggers.CreateLogger<ClusterNode>(), stopping);
        Addresses = new NodeAddresses(settings);
        Settings = settings with
        {
            Peers = Addresses.Peers,
            System = settings.System with { Nodes = Addresses.Nodes, DbNodes = Addresses.DbNodes },
        };
        Config files = NodeConfiguration.Load(settings.System.Timing);
        Hocon = settings.System.Overrides?.WithFallback(files) ?? files;
        Masters = MasterKeys.Load(settings.MasterKeyFiles, settings.ReadLockedKeys);
        Monitored = new MonitoredDisk(settings.Disk);
        Disk = new ReservingDisk(
            Monitored, settings.StorageFolders.Values.Append(settings.ReplicaFolder).OfType<string>(),
            Allows(Feature.SpareFiles), settings.DiskReserve);
        Databases = new RocksKvFactory
        {
            ReservesRoom = settings.System.Timing != TimingProfile.Alone,
            ReserveOf = Disk.ReserveOf,
            Ledger = Disk.Ledger,
            MemoryBytes = Hocon.SizeOf("predastore.database-memory"),
            Disks = settings.StorageFolders.Count,
        };
    }

    public ClusterNodeSettings Settings { get; }

    public uint Node => Settings.System.Node;

    public ILogger Logger { get; }

    public CancellationToken Stopping { get; }

    public NodeAddresses Addresses { get; }

    public Config Hocon { get; }

    public MasterKeys Masters { get; }

    public MonitoredDisk Monitored { get; }

    public ReservingDisk Disk { get; }

    public RocksKvFactory Databases { get; }

    /// <summary>The cluster as this node last read it.</summary>
    public ClusterViewHolder Cluster { get; } = new();

    /// <summary>The state machine of this node's replica, once it is open.</summary>
    public MetadataMachine? Machine { get; set; }

    /// <summary>The highest level that this node has seen in force.</summary>
    public uint FeatureLevel => Math.Max(Cluster.Current?.FeatureLevel ?? 1, Machine?.ClusterFeatureLevel ?? 0);

    /// <summary>False while <see cref="FeatureLevel"/> is the lowest only because the node has seen none.</summary>
    public bool KnowsFeatureLevel => Cluster.Current is not null || Machine?.ClusterFeatureLevel > 0;

    public Func<bool> Allows(uint feature) => () => FeatureLevel >= feature;
}
