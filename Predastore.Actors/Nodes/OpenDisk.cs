using Akka.Actor;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>A disk that is open, and its actors. For one caller at a time.</summary>
internal sealed class OpenDisk(SegmentStore store, DiskThreads threads)
{
    /// <summary>
    /// A call that returns late continues with paths, and would change the files of a new drive. So nothing else is opened at
    /// the path before the disk is closed.
    /// </summary>
    public const string WhileCallsHang = "A new drive at that path is used only when the hung calls have returned, as they "
        + "normally do once the old drive is unplugged, or after a restart of the process";

    // The status and the metrics must respond when they are needed most.
    private static readonly TimeSpan StatsWaitMax = TimeSpan.FromMilliseconds(100);

    private readonly List<IActorRef> _actors = [];
    private volatile StoreStats _stats = store.Stats();

    /// <summary>What is open.</summary>
    public SegmentStore Store => store;

    public DiskThreads Threads => threads;

    public DiskHealth Health => store.Health;

    /// <summary>Runs its calls that are no shard I/O.</summary>
    public DiskQueue Queue => DiskQueue.Of(Folder);

    /// <summary>What the log last said about its health.</summary>
    public DiskFailure? LoggedFailure { get; set; }

    /// <summary>Why it serves only reads, and what to do; null if it works, or is only full.</summary>
    public string? Failure => Health.Failure is { } failure
        ? $"{failure.Cause}. Check the drive of {Folder} and the kernel log, and replace the drive if it does not recover"
            + (failure.Kind == DiskFailureKind.Hang ? $". {WhileCallsHang}" : "")
        : store.FailedForSpace ? null : store.Failure;

    /// <summary>Where the node has found it.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Who it was when it was opened.</summary>
    public Guid Uuid { get; init; }

    /// <summary>Names its file system.</summary>
    public string FileSystem { get; init; } = "";

    public Drive Drive { get; init; } = Drive.Unknown;

    /// <summary>Where all of its actors run; null before they do.</summary>
    public ActorSystem? System { get; private set; }

    /// <summary>Its figures, or the last known ones while it hangs. Any thread may call this.</summary>
    public StoreStats Stats()
    {
        threads.Upkeep.Share(this, () => _stats = store.Stats(), StatsWaitMax).Wait(StatsWaitMax);
        StoreStats stats = _stats;
        return stats with { Failure = Failure, Space = store.FailedForSpace ? SpaceState.Full : stats.Space };
    }

    /// <summary>Starts its actors, all or none of them: after an exception it can be tried again. Returns the first.</summary>
    /// <exception cref="InvalidActorNameException">An actor of that name has not ended.</exception>
    public IActorRef Start(ActorSystem system, params (string Name, Props Props)[] actors)
    {
        var started = new List<IActorRef>();
        try
        {
            foreach ((string name, Props props) in actors)
                started.Add(system.ActorOf(props, name));
        }
        catch
        {
            foreach (IActorRef actor in started)
                system.Stop(actor);
            throw;
        }

        _actors.Clear();
        _actors.AddRange(started);
        System = system;
        return started[0];
    }

    /// <summary>
    /// Stops its actors and waits until they have ended, however long the disk holds them up: before that, nobody else can have their
    /// names.
    /// </summary>
    public async Task StopAsync(CancellationToken cancel)
    {
        if (System is not { } system)
            return;
        Task<bool>[] ends = [.. _actors.Select(actor => actor.WatchAsync(cancel))];
        foreach (IActorRef actor in _actors)
            actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Task.WhenAny(Task.WhenAll(ends), system.WhenTerminated).ConfigureAwait(false);
    }
}
