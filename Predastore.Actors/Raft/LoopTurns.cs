using System.Runtime.ExceptionServices;
using Akka.Actor;

namespace Predastore.Actors.Raft;

/// <summary>
/// Lets one thread at a time into a <see cref="ReplicaLoop"/>. A message that needs no disk is handled by the thread that brings
/// it, if the loop is free and no message waits. Waking the actor would cost several times as much as the message. Thread-safe.
/// </summary>
/// <param name="peers">Gets a flush after each turn.</param>
/// <param name="post">Puts a message into the mailbox of the actor, which calls <see cref="Receive"/> with it.</param>
internal sealed class LoopTurns(IRaftPeers peers, Action<object> post)
{
    private readonly Lock _lock = new();
    private Func<object, bool>? _loop;
    private ExceptionDispatchInfo? _failure;

    // Offered messages in the mailbox. None may overtake them, or a follower would refuse the appends of its leader.
    private int _waiting;
    private int _ticksSinceTurn;

    /// <summary>Names what takes the messages; null once it has stopped.</summary>
    public void Serve(Func<object, bool>? loop)
    {
        lock (_lock)
            _loop = loop;
    }

    /// <summary>Call it before each tick is offered. Returns how many ticks have passed since a turn last ended.</summary>
    public int CountTick() => Interlocked.Increment(ref _ticksSinceTurn);

    /// <summary>Handles a message now, or posts it. Never waits for the loop.</summary>
    public void Offer(object message)
    {
        if (NeedsNoDisk(message) && Volatile.Read(ref _waiting) == 0 && TryHandle(message))
            return;
        Interlocked.Increment(ref _waiting);
        post(new Offered(message));
    }

    /// <summary>Handles a message of the mailbox; false if the loop does not know it.</summary>
    public bool Receive(object message)
    {
        bool known = false;
        Run(() =>
        {
            if (message is Offered)
                Interlocked.Decrement(ref _waiting);
            known = _loop!((message as Offered)?.Message ?? message);
        });
        return known;
    }

    /// <summary>Gives the actor a turn.</summary>
    public void Run(Action turn)
    {
        lock (_lock)
        {
            try
            {
                _failure?.Throw();
                turn();
                Volatile.Write(ref _ticksSinceTurn, 0);
            }
            catch
            {
                // The loop may be half changed. The actor stops now, and nobody else may use the loop meanwhile.
                _loop = null;
                throw;
            }
        }

        peers.Flush();
    }

    private static bool NeedsNoDisk(object message) => message is RaftMessage or RaftRequests.Propose or RaftRequests.Read
        or ProposeRequest or ProposeReply or ReadRequest or ReadReply or ReachPing or ReachPong or LogApplier.Finished
        || message == ReplicaLoop.Tick;

    private bool TryHandle(object message)
    {
        if (_lock.IsHeldByCurrentThread || !_lock.TryEnter())
            return false;
        try
        {
            if (_loop is null)
                return false;
            _loop(message);
            Volatile.Write(ref _ticksSinceTurn, 0);
        }
        catch (Exception error)
        {
            // Only the actor can stop itself. Until then it must not go on with a loop that may be half changed.
            _loop = null;
            _failure = ExceptionDispatchInfo.Capture(error);
            post(ReplicaLoop.Tick);
        }
        finally
        {
            _lock.Exit();
        }

        peers.Flush();
        return true;
    }

    private sealed record Offered(object Message) : INoSerializationVerificationNeeded;
}
