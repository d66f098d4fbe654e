using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>Opens the folder of a storage id: checks who it is, and rebuilds an index that is lost.</summary>
internal sealed class DiskOpener(
    IDisk disk, MonitoredDisk monitors, IOrderedKvFactory databases, DiskMetrics metrics, Action<uint> rebuilt, ILogger log,
    ClusterNodeSettings settings, Func<uint, Func<bool>> allows)
{
    private readonly DiskPlaces _places = new(disk, settings.NodeFolder, MountTable.Read);
    private readonly ConcurrentDictionary<string, Guid> _accepted = [];

    /// <summary>The entries of this node, by storage id. More may come while it runs.</summary>
    public LiveMap<DiskPath> Paths { get; } = new(settings.StorageFolders.ToDictionary(
        entry => entry.Key, entry => new DiskPath(entry.Key, entry.Value, settings.IndexFolders.GetValueOrDefault(entry.Key))));

    public DriveNotes Drives { get; } = new(disk, settings.NodeFolder);

    public DiskFinder FinderOf(Guid clusterId) => new(disk, clusterId, Paths);

    /// <summary>True if the node was started with <c>--new-disk</c> for a storage id.</summary>
    public bool IsNew(uint storageId) => settings.NewDisks.Contains(storageId);

    public string? WhyFenced(uint storageId) => settings.FencedDisks.GetValueOrDefault(storageId);

    /// <summary>Why a path must not be opened, because it may be a bare mount point; null if it may be.</summary>
    /// <param name="tries">The storage id that wants it.</param>
    /// <param name="path">The path.</param>
    /// <param name="vanished">What to say if the disk has vanished while the node ran, and is still away; else null.</param>
    /// <param name="registrar">Knows whether the storage id has had a disk.</param>
    /// <param name="cancel">Ends the wait for the cluster.</param>
    public async Task<string?> WhyAbsentAsync(
        DiskTries tries, DiskPath path, string? vanished, Registrar registrar, CancellationToken cancel)
    {
        uint id = tries.StorageId;
        string[] others = [.. Paths.Values.Where(other => other != path).Select(other => other.Folder)];
        (string? sure, bool isEmpty) = await DiskQueue.Of(path.Folder).Call(() =>
        (
            vanished is not null && !HasSegments() && !_places.IsMountedAgain(path.Id, path.Folder, others)
                ? vanished
                : _places.WhyUnmounted(path.Id, path.Folder, id),
            _places.IsEmpty(path.Folder)
        )).ConfigureAwait(false);

        if (sure is not null || !isEmpty)
            return sure;
        StorageRow? known = await registrar.FindDiskAsync(id, cancel).ConfigureAwait(false);

        // The node has started before it learned of the removal. The new drive must not get the old ID.
        if (known?.State == StorageState.StorageRemoved)
            return $"disk {id} was removed from the cluster: restart the node to add {path.Folder}. "
                + "In a cluster file, give its entry an ID that 's3d admin disk list' does not show";
        if (known is null && !tries.IsAdded)
            return null;

        // Only these checks look at the other disks, and one of them may hang.
        return await DiskQueue.Of(path.Folder)
            .Call(() => WhyAlias() ?? _places.WhyLikelyUnmounted(path.Id, path.Folder, others, id)).ConfigureAwait(false);

        string? WhyAlias() => DirectoryIdentity.Of(path.Folder) is { } own
            && Array.Find(others, other => DirectoryIdentity.Of(other) == own) is { } alias
            ? DirectoryIdentity.Refusal(alias, path.Folder)
            : null;

        bool HasSegments() => disk.Exists(Path.Combine(path.Folder, SegmentStore.SegmentsFolder));
    }

    /// <summary>Why a folder no longer holds the disk that the cluster has accepted there since the start, or null.</summary>
    public Task<string?> WhyGoneAsync(string folder) => DiskQueue.Of(folder).Call(() =>
        _accepted.TryGetValue(folder, out Guid uuid) ? IdentityFile.WhyGone(disk, folder, found => found.DiskUuid == uuid) : null);

    /// <summary>Registers a disk with the cluster, and opens it.</summary>
    /// <exception cref="NodeRefusedException">The folder is empty, and the cluster does not take it for a new disk.</exception>
    /// <exception cref="IOException">The disk has failed, or is not the right one.</exception>
    public async Task<OpenDisk> JoinAsync(
        Guid clusterId, uint storageId, DiskPath path, bool replaces, Registrar registrar, CancellationToken cancel)
    {
        string folder = path.Folder;
        var queue = DiskQueue.Of(folder);
        (DiskIdentity identity, bool empty, Drive drive) = await queue.Call(
            () => (Identify(clusterId, storageId, folder), _places.IsEmpty(folder), MountTable.Read().DriveOf(folder)))
            .ConfigureAwait(false);
        try
        {
            await registrar.JoinAsync(identity, folder, empty, replaces, cancel).ConfigureAwait(false);
        }
        catch (NodeRefusedException refused) when (!empty && !refused.IsAboutMetadata)
        {
            throw new IOException(refused.Message, refused);
        }

        _accepted[folder] = identity.DiskUuid;
        if (path.Id != storageId)
            Log.FoundElsewhere(log, storageId, folder, Paths[storageId].Folder);
        try
        {
            _places.Note(identity with { Number = path.Id }, folder);
            Drives.Note(storageId, drive.Serial);
        }
        catch (IOException error)
        {
            Log.PlaceNotNoted(log, storageId, error.Message);
        }

        var monitor = new DiskMonitor(metrics.For(storageId), new DiskThreads(storageId, TimeProvider.System));
        monitors.Attach(folder, monitor);
        OpenDisk opened = await queue.Call(() => new OpenDisk(Open(identity, folder, monitor.Health), monitor.Threads)
        {
            Folder = folder,
            Uuid = identity.DiskUuid,
            FileSystem = MountTable.Read().FileSystemOf(folder),
            Drive = drive,
        }).ConfigureAwait(false);

        // Segments are missing. Only a scrub queues their shards for healing.
        if (opened.Store.Opened.BrokenShards > 0)
            rebuilt(storageId);
        return opened;
    }

    private DiskIdentity Identify(Guid clusterId, uint storageId, string folder)
    {
        disk.CreateDurableDirectory(folder);
        if (StorageIdentity.TryRead(disk, folder, databases) is { } known)
        {
            IdentityFile.Require(known, folder, clusterId, IdentityKind.Storage, storageId);
            if (known.Boots == 0)
                Log.IdentityRepaired(log, storageId, folder);
            return IdentityFile.CountBoot(disk, folder, known);
        }

        if (disk.List(folder).Any(name => name is SegmentStore.SegmentsFolder or SegmentStore.IndexFolder))
        {
            throw new IOException(
                $"{folder} has segments but no identity file; "
                    + $"give disk {storageId} its own directory, or an empty one to have its shards rebuilt");
        }

        var made = new DiskIdentity(clusterId, IdentityKind.Storage, storageId, Guid.NewGuid(), Incarnation: 0, Boots: 1);
        IdentityFile.Write(disk, folder, made);
        return made;
    }

    private SegmentStore Open(DiskIdentity identity, string folder, DiskHealth health)
    {
        uint storageId = identity.Number;
        SegmentStoreOptions options = Options(identity, storageId, folder);
        try
        {
            SegmentStore store = SegmentStore.Open(disk, databases, options, health);
            if (store.Opened.RecoveredShards > 0)
                Log.ShardsRecovered(log, storageId, store.Opened.RecoveredShards);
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
            return Rebuild(options, storageId, health);
        }
    }

    public OpenDisk OpenAnew(OpenDisk closed, StoreTrouble trouble)
        => new(OpenAnew(closed.Folder, trouble, closed.Health), closed.Threads)
        {
            Folder = closed.Folder,
            Uuid = closed.Uuid,
            FileSystem = MountTable.Read().FileSystemOf(closed.Folder),
            Drive = MountTable.Read().DriveOf(closed.Folder),
        };

    private SegmentStore OpenAnew(string folder, StoreTrouble trouble, DiskHealth health)
    {
        DiskIdentity identity = StorageIdentity.TryRead(disk, folder)
            ?? throw new IOException($"the identity file of {folder} is missing");
        uint storageId = identity.Number;
        if (!trouble.IndexLost)
        {
            SegmentStore store = Open(identity, folder, health);
            Log.Reopened(log, storageId, trouble.Why);
            return store;
        }

        Log.IndexLost(log, storageId, trouble.Why);
        return Rebuild(Options(identity, storageId, folder), storageId, health);
    }

    private SegmentStore Rebuild(SegmentStoreOptions options, uint storageId, DiskHealth health)
    {
        // On a failing drive, the new index would lack intact shards.
        DiskProbe.RequireWorking(monitors, options.Directory);
        RebuildReport report = SegmentStore.RebuildIndex(disk, databases, options, null);
        Log.IndexRebuilt(log, storageId, report.Shards, report.Incomplete, report.DamagedSegments);
        rebuilt(storageId);
        return SegmentStore.Open(disk, databases, options, health);
    }

    private SegmentStoreOptions Options(DiskIdentity identity, uint storageId, string folder)
        => new SegmentStoreOptions(folder, identity.ClusterId, storageId, identity.DiskUuid)
        {
            WatchesFolder = true, PunchesWait = true,
            MayReplayTail = allows(Feature.ReplayedRows), MayStoreTotals = allows(Feature.SegmentTotals),
            MayRecordSequence = allows(Feature.RollbackDetection), MayReplayLargeShards = allows(Feature.ReplayedLargeShards),
            DirectWrites = settings.DirectWrites,
            IndexDirectory = IndexPlace.Settle(disk, databases, folder, Paths[storageId].IndexFolder),
        }.SizedFor(disk.Space(folder).TotalBytes);
}
