using Akka.Streams;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Nodes;

/// <summary>What an <see cref="ObjectLayer"/> stands on.</summary>
internal sealed record ObjectLayerBase(
    uint Node, IMetadata Metadata, IShardAccess Shards, ITopology Topology, MasterKeys Masters, MaintenanceSettings Maintenance, TimeProvider Time)
{
    public ClusterViewHolder Cluster { get; init; } = new();

    /// <summary>Runs the graphs of large uploads.</summary>
    public required Func<IMaterializer> Streams { get; init; }

    /// <summary>Hears of each shard that a read finds missing or damaged.</summary>
    public required Action<ShardFault> Fault { get; init; }

    /// <summary>True while clients wait at any gate of the cluster. Maintenance then yields.</summary>
    public Func<bool> IsServing { get; init; } = static () => false;

    /// <inheritdoc cref="Proposer.SettingLevels"/>
    public IReadOnlyDictionary<string, uint>? SettingLevels { get; init; }

    /// <inheritdoc cref="UploadLimits.CopiesBytesMax"/>
    public int CopiesBytesMax { get; init; } = UploadLimits.CopiesBytesDefault;

    /// <inheritdoc cref="ObjectStoreParts.InlineBytesMax"/>
    public int InlineBytesMax { get; init; } = InlineSealer.BodyBytesMax;

    /// <summary>The feature level that the local replica has applied; 0 without one.</summary>
    public Func<uint> ReplicaLevel { get; init; } = static () => 0;
}

/// <summary>
/// Everything of a node that stands on metadata and shards: write sessions, keys, the object store, and the tools of maintenance. It starts no actor
/// and no timer, so a node and the simulation put it together alike. Thread-safe.
/// </summary>
internal sealed class ObjectLayer : IDisposable
{
    private readonly ObjectLayerBase _below;
    private readonly HedgeDelay _hedge;

    public ObjectLayer(ObjectLayerBase below)
    {
        (_below, _hedge) = (below, new HedgeDelay(below.Time));
        Keys = new KeyCache(below.Masters);
        Clock = new MedianClock(below.Time);
        Room = new RoomWait(below.Time);
        Proposer = new Proposer(below.Metadata, Sessions, below.Time)
        {
            SettingLevels = below.SettingLevels,
            Fences = () => Store!.FeatureLevel >= Feature.Fencing,
            Now = Clock.Now,
            Room = Room,
        };
        Reads = MakeReads();
        ObjectUploader uploader = Uploader(Sessions, IsWorthWriting, below.Shards.IsSlow, Room);
        Store = new ObjectStore(new ObjectStoreParts(below.Metadata, Proposer, Sessions, Cluster, Keys, uploader, Reads)
        {
            ReplicaLevel = below.ReplicaLevel,
            InlineBytesMax = below.InlineBytesMax,
        });
        Cluster.IsBehind = view => view.IsBehind(Metadata, Store.FeatureLevel);
        Maintenance = new MaintenanceParts(
            below.Metadata, new Proposer(below.Metadata, MaintenanceSessions, below.Time), below.Shards, Cluster, Keys, Topology.IsStorageUsable, below.Time)
        {
            Settings = below.Maintenance,
            Pace = new MaintenancePace(below.Maintenance, below.IsServing, below.Time) { Cluster = () => Cluster.Current },
            Progress = new MaintenanceProgress(below.Time),
            Away = new AwayClock(Topology.IsStorageUsable, below.Time)
            {
                MayAnswer = Topology.MayStorageAnswer,
                IsBehindBrokenLink = id => Topology.TryNodeOf(id, out uint node) && Topology.HasBrokenLinkTo(node),
            },
            IsFull = Topology.IsStorageFull,
            IsSlow = id => below.Shards.IsSlow(id) || (Topology.Slow.Nodes.Contains(below.Node) && below.Shards.IsLocal(id)),
        };
    }

    /// <summary>The write session of the gate.</summary>
    public SessionHolder Sessions { get; } = new();

    public SessionHolder MaintenanceSessions { get; } = new();

    public ClusterViewHolder Cluster => _below.Cluster;

    public IMetadata Metadata => _below.Metadata;

    public int CopiesBytesMax => _below.CopiesBytesMax;

    public MedianClock Clock { get; }

    public RoomWait Room { get; }

    public KeyCache Keys { get; }

    /// <summary>Proposes under the session of the gate.</summary>
    public Proposer Proposer { get; }

    public ReadContext Reads { get; }

    public ObjectStore Store { get; }

    public MaintenanceParts Maintenance { get; }

    private ITopology Topology => _below.Topology;

    /// <summary>What the keeper of one of the two sessions needs.</summary>
    public SessionSettings SessionOf(SessionKind kind) => new(
        _below.Node, kind, Metadata, kind == SessionKind.SessionGate ? Sessions : MaintenanceSessions,
        () => Cluster.Current?.Epoch ?? 0)
    {
        FeatureLevel = () => Cluster.Current?.FeatureLevel ?? FeatureLevels.Min,
    };

    public RewriteWork MakeRewrite(ILogger log)
        => new(Maintenance, Uploader(MaintenanceSessions, Maintenance.TakesWrites, isSlow: static _ => false), MakeReads(), log);

    public int UsableDisks(ClusterView cluster) => cluster.Ring.Members.Count(member => Topology.IsStorageUsable(member.StorageId));

    /// <summary>Ends the commands that still wait for an outcome.</summary>
    public void StopProposing()
    {
        Proposer.Dispose();
        Maintenance.Proposer.Dispose();
    }

    public void Dispose() => Keys.Dispose();

    // Each context has permits of its own, so maintenance takes none from clients.
    private ReadContext MakeReads() => new(
        _below.Shards, Metadata, Keys, _hedge, () => Cluster.Require().ClusterId, _below.Fault)
    {
        FeatureLevel = () => Cluster.Current?.FeatureLevel ?? 1,
    };

    private ObjectUploader Uploader(SessionHolder sessions, Func<uint, bool> usable, Func<uint, bool> isSlow, RoomWait? room = null)
        => new(_below.Shards, sessions, Cluster, Keys, usable, _below.Streams,
            new UploadLimits { Time = _below.Time, CopiesBytesMax = _below.CopiesBytesMax, IsSlow = isSlow, Room = room });

    // Avoid suspect and full disks only while enough others are left for a write. Otherwise use them too, because the suspicion
    // may come from a handshake that was slow while all nodes started. Disks of a node that stops come last: it takes shards
    // until the others can do without it.
    private bool IsWorthWriting(uint storageId)
    {
        if (Maintenance.TakesWrites(storageId))
            return true;
        if (Cluster.Current is not { } cluster || !IsThere(storageId) || AllowsUpload(Maintenance.TakesWrites))
            return false;
        return !IsOnLeaving(storageId) || !AllowsUpload(disk => IsThere(disk) && !IsOnLeaving(disk));

        bool AllowsUpload(Func<uint, bool> usable) => cluster.Spread.AllowsUpload(cluster.Ring.Nodes.Keys.Where(usable));
    }

    private bool IsThere(uint storageId) => Topology.TryNodeOf(storageId, out uint node) && Topology.View.IsAlive(node);

    private bool IsOnLeaving(uint storageId) => Topology.TryNodeOf(storageId, out uint node) && Topology.IsLeaving(node);
}
