using Microsoft.Extensions.Logging;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>Opens the folder of a storage id: checks who it is, and rebuilds an index that is lost.</summary>
internal sealed class DiskOpener(
    IDisk disk, IOrderedKvFactory databases, DiskMetrics metrics, Action<uint> rebuilt, ILogger log, ClusterNodeSettings settings)
{
    private readonly DiskPlaces _places = new(disk, settings.NodeFolder, MountTable.Read);

    /// <inheritdoc cref="SegmentStoreOptions.MayReplayTail"/>
    public Func<bool> MayReplayTail { get; init; } = static () => false;

    /// <summary>Why the folder of a storage id must not be opened, because its disk is not mounted; null if it may be.</summary>
    public async Task<string?> WhyUnmountedAsync(uint storageId, string folder, Registrar registrar, CancellationToken cancel)
    {
        if (settings.NewDisks.Contains(storageId))
            return null;
        return _places.WhyUnmounted(storageId, folder)
            ?? (_places.WhyLikelyUnmounted(storageId, folder, settings.StorageFolders.Values) is { } why
                && await registrar.HasDiskAsync(storageId, cancel).ConfigureAwait(false) ? why : null);
    }

    /// <summary>
    /// True if a disk that had vanished is there again. An empty folder in its place counts as a new disk only at a start.
    /// </summary>
    public bool IsBack(uint storageId, string folder) => disk.Exists(Path.Combine(folder, IdentityFile.Name))
        && disk.Exists(Path.Combine(folder, SegmentStore.SegmentsFolder)) && _places.WhyUnmounted(storageId, folder) is null;

    /// <summary>Registers a disk with the cluster, and opens it.</summary>
    public async Task<SegmentStore> JoinAsync(
        Guid clusterId, uint storageId, string folder, Registrar registrar, CancellationToken cancel)
    {
        DiskIdentity identity = Identify(clusterId, storageId, folder, out bool empty);
        await registrar.RegisterAsync(identity, folder, empty, cancel).ConfigureAwait(false);
        try
        {
            _places.Note(identity, folder);
        }
        catch (IOException error)
        {
            Log.PlaceNotNoted(log, storageId, error.Message);
        }

        SegmentStore store = Open(identity, storageId, folder);

        // Segments are missing. Only a scrub queues their shards for healing.
        if (store.Opened.BrokenShards > 0)
            rebuilt(storageId);
        return store;
    }

    private DiskIdentity Identify(Guid clusterId, uint storageId, string folder, out bool empty)
    {
        disk.CreateDurableDirectory(folder);
        DiskIdentity? known = IdentityFile.TryRead(disk, folder, clusterId, IdentityKind.Storage, storageId);
        empty = _places.IsEmpty(folder);
        if (known is not null)
            return IdentityFile.CountBoot(disk, folder, known);
        if (disk.List(folder).Any(name => name is SegmentStore.SegmentsFolder or SegmentStore.IndexFolder))
        {
            throw new NodeRefusedException(
                $"{folder} has segments but no identity file; give storage {storageId} its own folder, or an empty one to have its shards rebuilt");
        }

        var made = new DiskIdentity(clusterId, IdentityKind.Storage, storageId, Guid.NewGuid(), Incarnation: 0, Boots: 1);
        IdentityFile.Write(disk, folder, made);
        return made;
    }

    private SegmentStore Open(DiskIdentity identity, uint storageId, string folder)
    {
        SegmentStoreOptions options = Options(identity, storageId, folder);
        try
        {
            SegmentStore store = SegmentStore.Open(Measured(storageId), databases, options);
            if (store.Opened.TailInDoubt)
            {
                Log.TailInDoubt(log, storageId);
                rebuilt(storageId);
            }

            return store;
        }
        catch (IndexLostException lost)
        {
            Log.IndexLost(log, storageId, lost.Message);
            return Rebuild(options, storageId);
        }
    }

    public SegmentStore OpenAnew(uint storageId, string folder, StoreTrouble trouble)
    {
        DiskIdentity identity = IdentityFile.TryRead(disk, folder)
            ?? throw new IOException($"the identity file of {folder} is missing");
        if (!trouble.IndexLost)
        {
            SegmentStore store = Open(identity, storageId, folder);
            Log.Reopened(log, storageId, trouble.Why);
            return store;
        }

        Log.IndexLost(log, storageId, trouble.Why);
        return Rebuild(Options(identity, storageId, folder), storageId);
    }

    private SegmentStore Rebuild(SegmentStoreOptions options, uint storageId)
    {
        RebuildReport report = SegmentStore.RebuildIndex(disk, databases, options, null);
        Log.IndexRebuilt(log, storageId, report.Shards, report.Incomplete, report.DamagedSegments);
        rebuilt(storageId);
        return SegmentStore.Open(Measured(storageId), databases, options);
    }

    private MeasuredDisk Measured(uint storageId) => new(disk, metrics.For(storageId));

    private SegmentStoreOptions Options(DiskIdentity identity, uint storageId, string folder)
        => new SegmentStoreOptions(folder, identity.ClusterId, storageId, identity.DiskUuid)
        {
            WatchesFolder = true, PunchesWait = true, MayReplayTail = MayReplayTail,
        }.SizedFor(disk.Space(folder).TotalBytes);
}
