using System.Collections.Concurrent;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>
/// The disks of this node: opens them, starts the actors that own them, and opens a disk again after a fault. Thread-safe.
/// </summary>
internal sealed partial class NodeDisks(
    DiskOpener opener, ShardService service, NodeScrubs scrubs, BackgroundJobs jobs, Func<ActorSystem?> actors, ILogger log,
    CancellationToken stopping)
{
    // A disk that hangs must not keep the node from ending.
    private static readonly TimeSpan CloseMax = TimeSpan.FromSeconds(10);

    private readonly Dictionary<uint, OpenDisk> _opened = [];
    private readonly ConcurrentDictionary<uint, DiskTries> _tries = [];
    private readonly List<Task> _aside = [];
    private Func<uint, Job[]>? _jobOf;

    /// <summary>The storage ids of this node, whether they serve or not.</summary>
    public IEnumerable<uint> Ids => opener.Paths.Keys;

    /// <summary>Their configured directories.</summary>
    public IEnumerable<string> Directories => opener.Paths.Values.Select(path => path.Folder);

    /// <summary>True if a disk is out of service: it fails, hangs, has vanished, is not mounted, or cannot be opened.</summary>
    public bool HasFailed(uint storageId) => FailureOf(storageId) is not null;

    /// <summary>Where a disk is open; null if it is not, or has failed.</summary>
    public string? FolderOf(uint storageId)
    {
        lock (_opened)
            return _opened.GetValueOrDefault(storageId) is { Health.Failure: null } disk ? disk.Folder : null;
    }

    /// <summary>Runs jobs for each storage id until the node stops, also for those that it gets later.</summary>
    public void RunForEach(Func<uint, Job[]> jobOf)
    {
        lock (_opened)
        {
            _jobOf = jobOf;
            foreach (uint id in Ids)
                RunJobOf(id);
        }
    }

    /// <summary>The disks that are open now, also the failed ones that still serve reads.</summary>
    public Dictionary<uint, OpenDisk> Open()
    {
        lock (_opened)
            return new(_opened);
    }

    /// <summary>The disks that work now.</summary>
    public (uint Id, SegmentStore Store)[] Stores() => [.. Working().Select(disk => (disk.Key, disk.Value.Store))];

    /// <summary>The same disks, which the cluster has all accepted.</summary>
    public DataDisk[] Registered() => [.. Working().Select(disk => new DataDisk(disk.Key, disk.Value.Folder, disk.Value.Uuid))];

    public List<StorageReport> Report()
    {
        Dictionary<uint, OpenDisk> opened = Open();
        return
        [
            .. opened.OrderBy(disk => disk.Key).Select(disk => Report(disk.Key, disk.Value)),
            .. _tries.Values.Where(disk => !opened.ContainsKey(disk.StorageId))
                .Select(disk => (Id: disk.StorageId, disk.Failure, disk.LastFolder)).Where(disk => disk.Failure is not null)
                .Select(disk => new StorageReport
                {
                    Id = disk.Id, Space = DiskStates.Normal, Failure = disk.Failure, Folder = disk.LastFolder,
                    Serial = opener.Drives.SerialOf(disk.Id),
                }),
        ];
    }

    /// <summary>Call this once the node stops.</summary>
    public async Task CloseAsync()
    {
        Task[] ends;
        lock (_opened)
        {
            ends = [.. _aside, .. _opened.Values.Select(disk => disk.Queue.Call(disk.Store.Dispose))];
            _opened.Clear();
        }

        await Task.WhenAll(ends).WaitAsync(CloseMax, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
            store, storageId, scrubs.CheckOf(storageId), trouble => RunAside(() => ReopenAsync(storageId, trouble)), disk.Threads);
        IActorRef actor = disk.Start(
            system, (StoreActor.NameOf(storageId), owner),
            ($"scrub-{storageId}", JobActor.Props(jobs, WhileReadable(scrubs.Of(storageId, store, disk.Folder).Job))),
            ($"orphans-{storageId}", JobActor.Props(jobs, WhileWorking(scrubs.OrphansOf(storageId, store, disk.Folder).Job))));
        service.Serve(new StoreHandle(storageId, store, actor) { Threads = disk.Threads }, system);

        // A scrub would report every shard of a dead drive.
        Job WhileReadable(Job job) => While(job, () => disk.Health.Failure is null or { Kind: DiskFailureKind.Damage });

        Job WhileWorking(Job job) => While(job, () => disk.Health.TakesWrites);

        static Job While(Job job, Func<bool> runs)
            => job with { Round = round => runs() ? job.Round(round) : Task.CompletedTask };
    }

    private IEnumerable<KeyValuePair<uint, OpenDisk>> Working() => Open().Where(disk => disk.Value.Health.Failure is null);

    private string? FailureOf(uint storageId)
        => Open().GetValueOrDefault(storageId)?.Failure ?? _tries.GetValueOrDefault(storageId)?.Failure;

    private StorageReport Report(uint id, OpenDisk disk)
    {
        StoreStats stats = disk.Stats();
        return new StorageReport
        {
            Id = id,
            Space = stats.Space.ToString().ToLowerInvariant(),
            BytesTotal = stats.Disk.TotalBytes,
            BytesFree = stats.Disk.FreeBytes,
            BytesReserved = new SpaceBudget(stats.Disk).Floor(SpaceUse.Shards),
            SmallestRefused = stats.RefusedBytes.Smallest,
            LargestRefused = stats.RefusedBytes.Largest,
            BytesLive = stats.LiveBytes,
            BytesReclaimable = stats.ReclaimableBytes,
            Shards = stats.Shards,
            FileSystem = disk.FileSystem,
            Folder = disk.Folder,
            Device = disk.Drive.Device,
            Serial = disk.Drive.Serial,
            FencedSegments = (uint)stats.FencedSegments,
            Failure = stats.Failure ?? "",
            Scrub = scrubs.Report(id),
        };
    }

    private DiskTries TriesOf(uint storageId) => _tries.GetOrAdd(storageId, static id => new DiskTries(id, TimeProvider.System));

    private void RunJobOf(uint storageId)
    {
        if (_jobOf is { } jobOf)
            RunAside(() => jobs.RunAsync(jobOf(storageId), stopping));
    }

    private void RunAside(Func<Task> work)
    {
        lock (_opened)
        {
            _aside.RemoveAll(task => task.IsCompleted);
            _aside.Add(Task.Run(work, CancellationToken.None));
        }
    }
}
