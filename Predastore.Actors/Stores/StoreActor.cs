using Akka.Actor;
using Akka.Event;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>Owns one storage id. It hosts its <see cref="StoreQueue"/> and <see cref="StoreUpkeep"/>, and never waits for the disk itself.</summary>
public sealed class StoreActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan SpaceInterval = TimeSpan.FromSeconds(5);

    // If a disk fails at every write, reopen it no more often than this, because each time all its segments are opened.
    private static readonly TimeSpan ReopenInterval = TimeSpan.FromSeconds(30);

    private readonly StoreQueue _queue;
    private readonly StoreUpkeep _upkeep;
    private readonly DiskThreads? _threads;
    private bool _inspecting;

    /// <summary>Creates the actor of an open store; the store stays the caller's.</summary>
    /// <param name="store">The store.</param>
    /// <param name="storageId">Its storage id.</param>
    /// <param name="verifier">Tells whether the bytes of a shard are what was sealed.</param>
    /// <param name="reopen">Called once when the owner has to open the store anew, which ends this actor.</param>
    /// <param name="threads">Run the calls that may block; null for a disk in memory.</param>
    public StoreActor(
        SegmentStore store, uint storageId, IExtentVerifier? verifier, Action<StoreTrouble>? reopen, DiskThreads? threads)
    {
        _threads = threads;
        _queue = new StoreQueue(storageId, new StoreWrites(store.Reserve, store.Commit, store.Delete), RunAside);
        _upkeep = new StoreUpkeep(store, storageId, verifier, reopen, RunAside, Context.GetLogger())
        {
            After = (pause, then) => Timers.StartSingleTimer(nameof(StoreUpkeep.After), new Step(then), pause),
        };
        Receive<Step>(step => step.Run());
        Receive<StoreMessages.Check>(check => _upkeep.Check(check.Shard));
        if (threads is not null)
            Receive<StoreMessages.Reserve>(reserve => threads.Writes.Post(() => _queue.OnReserve(reserve)));
        Receive<object>(message => _queue.Receive(message));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Name under <c>/user</c>.</summary>
    public static string NameOf(uint storageId) => $"store-{storageId}";

    /// <summary>Props of the actor.</summary>
    public static Props Props(
        SegmentStore store, uint storageId, IExtentVerifier? verifier, Action<StoreTrouble>? reopen = null,
        DiskThreads? threads = null)
        => Akka.Actor.Props.Create(() => new StoreActor(store, storageId, verifier, reopen, threads));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(StoreUpkeep.LookAfter), new Step(LookAfter), SpaceInterval);
        Timers.StartSingleTimer(nameof(StoreUpkeep.MayReopen), new Step(() => _upkeep.MayReopen = true), ReopenInterval);
    }

    /// <inheritdoc/>
    protected override void PostStop() => _queue.Stop();

    private void LookAfter()
    {
        if (_threads is null)
        {
            _upkeep.LookAfter();
        }
        else if (!_inspecting)
        {
            _inspecting = true;
            bool mayCompact = false;
            RunAside(() => mayCompact = _upkeep.Inspect(), () =>
            {
                _inspecting = false;
                if (mayCompact)
                    _upkeep.Compact();
            });
        }
    }

    private void RunAside(Action work, Action then)
    {
        IActorRef self = Self;
        if (_threads is null)
            _ = Task.Run(Run);
        else
            _threads.Upkeep.Post(Run);

        void Run()
        {
            try
            {
                work();
            }
            finally
            {
                self.Tell(new Step(then));
            }
        }
    }

    private sealed record Step(Action Run) : INoSerializationVerificationNeeded;
}
