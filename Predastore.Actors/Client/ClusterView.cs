using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Client;

/// <summary>What Raft says of the cluster, as last read: identity, geometry and ring. Immutable.</summary>
/// <param name="ClusterId">Cluster id.</param>
/// <param name="Epoch">Ring epoch.</param>
/// <param name="Geometry">K and M of new writes at full width.</param>
/// <param name="Ring">The ring of that epoch.</param>
/// <param name="Storages">Registered storage ids.</param>
public sealed record ClusterView(
    Guid ClusterId, ulong Epoch, Geometry Geometry, Ring Ring, IReadOnlyDictionary<uint, StorageRow> Storages)
{
    /// <summary>How many shards of an object may be in one place.</summary>
    public Spread Spread { get; } = new(Ring, Geometry);

    /// <summary>Steers new shards away from disks that are fuller than the others.</summary>
    public SpaceBalance Balance { get; } = new(Storages.Values
        .Where(disk => disk.Space is { BytesTotal: > 0 } && Ring.Nodes.ContainsKey(disk.Id))
        .ToDictionary(disk => disk.Id, disk => new DiskSpace((long)disk.Space.BytesTotal, (long)disk.Space.BytesFree)));

    /// <summary>The disks of the ring that were low on space when they last registered.</summary>
    public IReadOnlyList<uint> LowDisks { get; } = [.. Storages.Values
        .Where(disk => disk.Space is { } space && Ring.Nodes.ContainsKey(disk.Id)
            && !new SpaceBudget(new((long)space.BytesTotal, (long)space.BytesFree)).Allows(SpaceUse.Garbage))
        .Select(disk => disk.Id)];

    /// <summary>The log index at which a disk was last replaced, or changed its state.</summary>
    public ulong LastRenewed { get; } = Storages.Values.Select(disk => disk.Renewed).DefaultIfEmpty().Max();

    /// <summary>Nodes that have a disk in the ring.</summary>
    public int StorageNodes { get; } = Math.Max(1, Ring.Nodes.Values.Distinct().Count());

    /// <summary>The counters of the metadata.</summary>
    public Counters Counters { get; init; } = new();

    /// <summary>Work that waits for an administrator after a restore or a rollback.</summary>
    public SafetyHolds Holds { get; init; } = new();

    /// <summary>The write sessions, as of the last time that all rows were read.</summary>
    public IReadOnlyList<SessionRow> Sessions { get; init; } = [];

    /// <summary>Write sessions that were closed, perhaps before their node has heard of it.</summary>
    public IReadOnlySet<uint> ClosedSessions { get; init; } = new HashSet<uint>();

    /// <summary>The data rows by their shape; null until all are counted.</summary>
    public IReadOnlyList<ShapeCount>? Shapes { get; init; }

    /// <summary>Feature level in force when it was read: it only ever rises.</summary>
    public uint FeatureLevel { get; init; } = 1;

    /// <summary>True if the rows are older than what the disks hold: they were restored.</summary>
    public bool WasRestored => RestoredMs != 0;

    /// <summary>When they were restored last, in Unix milliseconds; 0 for never.</summary>
    public long RestoredMs { get; init; }

    /// <summary>The region that the cluster was created with.</summary>
    public string Region { get; init; } = "";

    /// <summary>Fingerprint of the master key in force.</summary>
    public ReadOnlyMemory<byte> MasterKey { get; init; }

    /// <summary>The master keys, once the cluster has changed its first one.</summary>
    public IReadOnlyList<MasterKeyRow> MasterKeys { get; init; } = [];

    /// <summary>Number of data rows that name a storage id, by storage id.</summary>
    public IReadOnlyDictionary<uint, ulong> Use { get; init; } = new Dictionary<uint, ulong>();

    /// <summary>True if new data of a bucket is compressed.</summary>
    public bool Compresses(BucketRow bucket) => FeatureLevel >= Feature.Compression && bucket.Compresses(Counters);

    /// <summary>True if this node has heard of a newer ring, feature level or compression default.</summary>
    public bool IsBehind(IMetadata metadata, uint level)
        => Epoch < metadata.RingEpoch || FeatureLevel < level
            || (metadata.News is { } news && news.Compresses != Counters.Compresses);

    /// <summary>
    /// Node of every storage id that may hold shards: those of the ring, and those registered that were not removed, for a draining id
    /// is read until it is empty.
    /// </summary>
    public IReadOnlyDictionary<uint, uint> NodesOfStorages()
    {
        var nodes = new Dictionary<uint, uint>(Ring.Nodes);
        foreach (StorageRow storage in Storages.Values)
        {
            if (storage.State == StorageState.StorageRemoved)
                nodes.Remove(storage.Id);
            else
                nodes[storage.Id] = storage.Node;
        }

        return nodes;
    }

    /// <summary>Reads the answer to <see cref="GetCluster"/>; null if the cluster has no ring yet.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="before">An earlier view. Its ring is used again within one epoch, because a ring takes thousands of hashes to build.</param>
    public static ClusterView? From(QueryResult answer, ClusterView? before = null)
    {
        if (answer.Cluster is not { } cluster || answer.Rings.Count == 0)
            return null;
        RingRow ring = answer.Rings[0];
        return new ClusterView(
            new Guid(cluster.ClusterId.Span, bigEndian: true),
            ring.Epoch,
            new Geometry((int)ring.DataShards, (int)ring.ParityShards),
            before?.Epoch == ring.Epoch ? before.Ring
                : new Ring([.. ring.Members.Select(m => new Predastore.Shards.Placement.RingMember(m.StorageId, m.Node, m.Host, m.Zone, (int)m.Weight))]),
            answer.Storages.ToDictionary(storage => storage.Id))
        {
            FeatureLevel = cluster.FeatureLevel,
            Region = cluster.Region,
            RestoredMs = cluster.RestoredMs,
            ClosedSessions = answer.Sessions.Where(session => session.Closed).Select(session => session.Id).ToHashSet(),
            MasterKey = cluster.KeyFingerprint.Memory,
            MasterKeys = cluster.MasterKeys,
            Sessions = answer.Sessions,
            Use = answer.StorageUse.ToDictionary(use => use.StorageId, use => use.DataRows),
        }.WithCounts(answer);
    }

    /// <summary>This view with the counters and shapes of a newer answer.</summary>
    public ClusterView WithCounts(QueryResult answer) => this with
    {
        Counters = answer.Counters ?? new(),
        Holds = answer.Holds ?? new(),
        Shapes = answer.Counters is { HasAllShapes: true }
            ? [.. answer.Shapes.Select(row => new ShapeCount(DataShape.Parse(row.Shape), (long)row.Rows, (long)row.Bytes))]
            : null,
    };
}

/// <summary>How many data rows have a shape, and their stored bytes.</summary>
public sealed record ShapeCount(DataShape Shape, long Rows, long Bytes);

/// <summary>Where the newest <see cref="ClusterView"/> of this process stands. Thread-safe.</summary>
public sealed class ClusterViewHolder
{
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private volatile ClusterView? _current;
    private Task _refreshing = Task.CompletedTask;

    /// <summary>Reads the view now, and completes after that attempt.</summary>
    public Func<Task> Refresh { get; set; } = static () => Task.CompletedTask;

    /// <summary>The newest view, or null while none was read.</summary>
    public ClusterView? Current
    {
        get => _current;
        set => _current = value;
    }

    /// <inheritdoc cref="ClusterView.IsBehind"/>
    public Func<ClusterView, bool> IsBehind { get; set; } = static _ => false;

    /// <summary>
    /// Reads the view again if it <see cref="IsBehind"/>. Otherwise, uploads would follow it for some seconds after the status
    /// has shown the new one. Without a response, the view stays. It never throws.
    /// </summary>
    public ValueTask CatchUpAsync(TimeProvider time, CancellationToken cancel)
        => _current is { } view && IsBehind(view) ? RefreshAsync(time, cancel) : default;

    /// <summary>The same for a view that is known to be behind.</summary>
    public async ValueTask RefreshAsync(TimeProvider time, CancellationToken cancel)
    {
        Task refreshed;
        lock (_lock)
            refreshed = _refreshing = _refreshing.IsCompleted ? Refresh() : _refreshing;
        await refreshed.WaitAsync(CatchUpMax, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The newest view.</summary>
    /// <exception cref="StoreException">None was read yet.</exception>
    public ClusterView Require() => _current
        ?? throw new StoreException(StoreFailure.Unavailable, "This node does not know the ring yet, because it cannot reach the metadata group.");
}
