using System.Collections.Concurrent;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Stores;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>The disks of this node: opens them, starts the actors that own them, and opens a disk again after a fault. Thread-safe.</summary>
internal sealed class NodeDisks(
    IReadOnlyDictionary<uint, string> folders, DiskOpener opener, ShardService service, NodeScrubs scrubs, BackgroundJobs jobs, Func<ActorSystem?> actors, ILogger log,
    CancellationToken stopping)
{
    // Between two tries to open a disk anew.
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(15);

    // Between two tries to start its actors.
    private static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(1);

    // Between two looks for a disk that is not there.
    private static readonly TimeSpan AbsentInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<uint, OpenDisk> _opened = [];
    private readonly ConcurrentDictionary<uint, string> _failed = [];
    private (Guid Id, Registrar Registrar) _cluster;
    private Task _reopening = Task.CompletedTask;

    /// <summary>
    /// Registers each disk with the cluster and opens it. A disk that is not mounted is opened when it appears.
    /// </summary>
    public async Task OpenAsync(Guid clusterId, Registrar registrar)
    {
        _cluster = (clusterId, registrar);
        foreach (uint storageId in folders.Keys)
        {
            if (!await TryJoinAsync(storageId).ConfigureAwait(false))
                RunAside(() => BringBackAsync(storageId, () => TryJoinAsync(storageId)));
        }

        StartActors();
    }

    /// <summary>True if a disk is out of service: it has vanished, is not mounted, or cannot be opened.</summary>
    public bool HasFailed(uint storageId) => _failed.ContainsKey(storageId);

    /// <summary>The disks that are open now.</summary>
    public (uint Id, SegmentStore Store)[] Stores()
    {
        lock (_opened)
            return [.. _opened.Select(disk => (disk.Key, disk.Value.Store))];
    }

    public List<StorageReport> Report()
    {
        List<StorageReport> reports = [];
        lock (_opened)
        {
            foreach ((uint id, OpenDisk disk) in _opened)
            {
                StoreStats stats = disk.Store.Stats();
                reports.Add(new StorageReport
                {
                    Id = id,
                    Space = stats.Space.ToString().ToLowerInvariant(),
                    BytesTotal = stats.Disk.TotalBytes,
                    BytesFree = stats.Disk.FreeBytes,
                    BytesLive = stats.LiveBytes,
                    Shards = stats.Shards,
                    FileSystem = disk.FileSystem ??= Shards.Disk.MountTable.Read().FileSystemOf(folders[id]),
                    FencedSegments = (uint)stats.FencedSegments,
                    Failure = stats.Failure ?? "",
                    Scrub = scrubs.Report(id),
                });
            }

            reports.AddRange(_failed.Where(disk => !_opened.ContainsKey(disk.Key))
                .Select(disk => new StorageReport { Id = disk.Key, Space = DiskStates.Normal, Failure = disk.Value }));
        }

        return reports;
    }

    public async Task CloseAsync()
    {
        Task reopening;
        lock (_opened)
            reopening = _reopening;
        await reopening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_opened)
        {
            foreach (OpenDisk disk in _opened.Values)
                disk.Store.Dispose();
            _opened.Clear();
        }
    }

    /// <summary>Starts the actors of the opened disks where they do not run in the actor system of the moment.</summary>
    public void StartActors()
    {
        if (actors() is not { } system)
            return;
        try
        {
            StartActors(system);
        }
        catch (InvalidOperationException)
        {
            // Akka starts nothing in an actor system that is ending. The next one starts the disks when it is built.
        }
    }

    public void StartActors(ActorSystem system)
    {
        lock (_opened)
        {
            foreach ((uint storageId, OpenDisk disk) in _opened)
                StartDisk(system, storageId, disk);
        }
    }

    private void StartDisk(ActorSystem system, uint storageId, OpenDisk disk)
    {
        // This runs twice for a disk that is opened while a new actor system is built.
        if (ReferenceEquals(disk.System, system))
            return;
        SegmentStore store = disk.Store;
        Props owner = StoreActor.Props(
            store, storageId, scrubs.CheckOf(storageId), trouble => RunAside(() => ReopenAsync(storageId, trouble)));
        IActorRef actor = disk.Start(
            system, (StoreActor.NameOf(storageId), owner),
            ($"scrub-{storageId}", JobActor.Props(jobs, scrubs.Of(storageId, store).Job)),
            ($"orphans-{storageId}", JobActor.Props(jobs, scrubs.OrphansOf(storageId, store).Job)));
        service.Serve(new StoreHandle(storageId, store, actor), system);
    }

    private void RunAside(Func<Task> work)
    {
        var reopening = Task.Run(work, CancellationToken.None);
        lock (_opened)
            _reopening = Task.WhenAll(_reopening, reopening);
    }

    // Meanwhile readers compute the shards of this disk from parity. Shards that the rebuilt index does not find are healed afterwards.
    private async Task ReopenAsync(uint storageId, StoreTrouble trouble)
    {
        OpenDisk? disk;
        lock (_opened)
        {
            if (!_opened.Remove(storageId, out disk))
                return;
        }

        if (trouble.Vanished)
        {
            Fail(storageId, $"{trouble.Why}, so the disk has vanished while the node ran: mount it again. If it is lost, "
                + "put an empty one in its place and restart the node");
        }

        service.Withdraw(storageId);
        try
        {
            await disk.StopAsync(stopping).ConfigureAwait(false);
            disk.Store.Dispose();
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            Fail(storageId, $"it could not be closed: {error.Message}");
        }

        scrubs.Forget(storageId);
        await BringBackAsync(storageId, async () =>
        {
            if (trouble.Vanished)
                return opener.IsBack(storageId, folders[storageId]) && await TryJoinAsync(storageId).ConfigureAwait(false);
            Take(storageId, opener.OpenAnew(storageId, folders[storageId], trouble));
            return true;
        }).ConfigureAwait(false);
    }

    private async Task<bool> TryJoinAsync(uint storageId)
    {
        string folder = folders[storageId];
        (Guid clusterId, Registrar registrar) = _cluster;
        if (await opener.WhyUnmountedAsync(storageId, folder, registrar, stopping).ConfigureAwait(false) is { } why)
        {
            Fail(storageId, why);
            return false;
        }

        Take(storageId, await opener.JoinAsync(clusterId, storageId, folder, registrar, stopping).ConfigureAwait(false));
        return true;
    }

    private void Take(uint storageId, SegmentStore store)
    {
        lock (_opened)
            _opened[storageId] = new OpenDisk(store);
        if (_failed.TryRemove(storageId, out _))
            Log.InService(log, storageId, folders[storageId]);
    }

    private void Fail(uint storageId, string why)
    {
        if (_failed.GetValueOrDefault(storageId) != why)
            Log.OutOfService(log, storageId, why);
        _failed[storageId] = why;
    }

    // Tries to open a disk until that succeeds, and then starts its actors.
    private async Task BringBackAsync(uint storageId, Func<Task<bool>> tryOpen)
    {
        while (!stopping.IsCancellationRequested)
        {
            TimeSpan pause = AbsentInterval;
            try
            {
                if (await tryOpen().ConfigureAwait(false))
                    break;
            }
            catch (Exception error) when (!stopping.IsCancellationRequested)
            {
                // Readers may still have the old index open, or the disk may still be away.
                Log.NotReopened(log, storageId, _failed[storageId] = error.Message);
                pause = ReopenInterval;
            }

            await Task.Delay(pause, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        while (!stopping.IsCancellationRequested && !TryStartActors(storageId))
            await Task.Delay(RestartInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool TryStartActors(uint storageId)
    {
        try
        {
            StartActors();
            return true;
        }
        catch (Exception error)
        {
            // Either the system is ending, and the next one starts all disks. Or the previous actor has ended, and its name is not free yet.
            Log.NotReopened(log, storageId, error.Message);
            return false;
        }
    }
}
