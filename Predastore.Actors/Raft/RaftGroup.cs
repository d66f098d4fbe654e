using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Raft;

/// <summary>
/// The door of a process to its <see cref="RaftActor"/>: stays the same when the actor is restarted. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Its token source has no timer")]
public sealed class RaftGroup(TimeProvider? time = null) : IRaftGroup
{
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();
    private volatile Action<object> _post = static _ => { };
    private volatile RaftStatus _status = RaftStatus.Initial;
    private CancellationTokenSource _actorStopped = new();
    private CancellationTokenSource _readsAbandoned = new();
    private uint? _leader;
    private int _readers;
    private int _readersMax = int.MaxValue;

    /// <summary>Counts what happens in the group; null where nobody asks.</summary>
    internal RaftMetrics? Metrics { get; init; }

    /// <summary>Receives the duration of each journal write.</summary>
    internal Action<TimeSpan>? SyncTimed { get; set; }

    /// <summary>While it is set, the replica starts with <see cref="RaftNode.Abstains"/>.</summary>
    internal bool MayBeStale { get; set; }

    /// <summary>True if so many other voters have reported a full disk that a leader refuses new objects.</summary>
    internal bool AreOthersFull { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True if so many other voters have reported room that a leader with a full disk accepts new objects.</summary>
    internal bool HaveOthersRoom { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True while the disk of the replica returns errors or hangs. Quick.</summary>
    internal Func<bool> HasDiskFault { get; set; } = static () => false;

    /// <summary>True once the cluster has the feature level for <see cref="DiskCondition"/>.</summary>
    internal Func<bool> SharesDiskCondition { get; set; } = static () => true;

    /// <summary>True once the cluster has the feature level for <see cref="LogMark"/>.</summary>
    internal Func<bool> SharesLogMarks { get; set; } = static () => true;

    /// <summary>What the replica has found wrong with itself, if a new replica would repair it.</summary>
    internal ReplicaFault? Fault { get; private set; }

    /// <summary>Why the replica keeps failing at a committed entry; null if it does not.</summary>
    internal string? ApplyFailure { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="RebuildProgress"/>
    internal RebuildProgress Rebuild { get; } = new(time ?? TimeProvider.System);

    /// <summary>The entries that the journal has dropped; null if the replica keeps none, or has not started.</summary>
    internal History.RaftHistory? History { get; set; }

    /// <summary>Reads that wait for the next round.</summary>
    internal GatheredReads Reads { get; } = new();

    /// <inheritdoc/>
    public RaftStatus Status => _status;

    /// <summary>Names the mailbox of the loop that serves this group, and how many reads may wait for it.</summary>
    public void Attach(Action<object> post, int readersMax) => (_readersMax, _post) = (readersMax, post);

    /// <summary>Publishes how the replica stands; nothing follows a refusal.</summary>
    public void Publish(RaftStatus status)
    {
        lock (_lock)
        {
            // Only a replica that has served: one that fails again and again makes no progress.
            if (_status is { Phase: RaftPhase.Running, IsCaughtUpLeader: true }
                && status is { Phase: RaftPhase.Recovering, Reason: "" })
                Rebuild.Advance();
            if (_status.Phase != RaftPhase.Refused)
                _status = status;
            if (status.Leader is not { } leader || leader == _leader)
                return;
            if (_leader is not null)
                Metrics?.LeaderChanged();
            _leader = leader;
        }
    }

    /// <summary>
    /// Ends the reads and proposals that were still in the mailbox when the actor stopped, so that they are retried at once and
    /// not after their timeout. Publish the new phase first.
    /// </summary>
    internal void AbandonRequests()
    {
        Abandon(ref _actorStopped);
        Abandon(ref _readsAbandoned);
    }

    /// <summary>
    /// Ends the waiting reads of a replica whose loop is blocked, so that they go to other replicas. It is not readable
    /// until the loop publishes again.
    /// </summary>
    internal void LeaveReadsToOthers()
    {
        lock (_lock)
            _status = _status with { Readable = false };
        Abandon(ref _readsAbandoned);
    }

    /// <summary>Says for good that the replica may not take part.</summary>
    internal void Refuse(string reason, ReplicaFaultKind? kind)
    {
        lock (_lock)
        {
            Fault = kind is { } repairable ? new ReplicaFault(repairable, reason) : null;
            _status = _status with
            {
                Phase = RaftPhase.Refused, Reason = reason, Readable = false, Role = RaftRole.Follower, IsCaughtUpLeader = false,
            };
        }
    }

    /// <summary>Sets or clears <see cref="Fault"/>. A rollback is never cleared.</summary>
    internal void Report(ReplicaFault? fault)
    {
        lock (_lock)
        {
            if (_status.Phase != RaftPhase.Refused && Fault?.Kind != ReplicaFaultKind.RolledBack)
                Fault = fault;
        }
    }

    /// <summary>Hands a message of a peer to the replica.</summary>
    public void Deliver(IMessage message) => _post(message);

    /// <summary>Asks the replica whether it takes a snapshot from this sender, before the first byte is received.</summary>
    /// <exception cref="TimeoutException">The replica does not answer.</exception>
    public Task<bool> AdmitsAsync(RaftMessage message, TimeSpan timeout, CancellationToken cancel)
    {
        var offer = new RaftRequests.Offered(message);
        _post(offer);
        return offer.Answer.Task.WaitAsync(timeout, _time, cancel);
    }

    /// <summary>Hands a snapshot that was admitted, received and verified to the replica.</summary>
    public void Received(RaftMessage message) => _post(new RaftRequests.Received(message));

    /// <summary>Tells the replica that a snapshot could not be stored.</summary>
    internal void NotReceived(SnapshotFailure failure) => _post(failure);

    /// <summary>Says that the connection to another node is lost, so that an idle replica does not wait longer for it than a busy one.</summary>
    public void LoseConnection() => _post(new RaftRequests.Wake());

    /// <summary>The state was found damaged: the replica stops and opens it anew.</summary>
    public void Fail(string reason) => _post(new RaftRequests.Fail(reason));

    /// <inheritdoc cref="RaftNode.Rejoin"/>
    internal void Rejoin(VoteFloor floor) => _post(new RaftRequests.Rejoin(floor));

    /// <summary>Asks the replica to write its vote and its whole log again, as one event.</summary>
    internal void RewriteJournal() => _post(new RaftRequests.Rewrite());

    /// <inheritdoc/>
    public async Task<ProposeResult> Propose(ReadOnlyMemory<byte> command, TimeSpan timeout, bool grows = false)
    {
        CancellationToken stopped = Volatile.Read(ref _actorStopped).Token;
        if (_status.Phase != RaftPhase.Running)
            return ProposeResult.NotProposed($"the replica is {_status.Phase}");
        var message = new RaftRequests.Propose(UnsafeByteOperations.UnsafeWrap(command), grows);
        long begun = _time.GetTimestamp();
        _post(message);
        try
        {
            ProposeResult result = await message.Answer.Task.WaitAsync(timeout, _time, stopped).ConfigureAwait(false);
            Metrics?.Proposed(result.Outcome, _time.GetElapsedTime(begun));
            Metrics?.Timeline.Explain(result.Position.Index, begun);
            return result;
        }
        catch (TimeoutException)
        {
            Metrics?.Proposed(ProposeOutcome.Unknown, timeout);
            ProposeResult unknown = ProposeResult.Unknown($"no response within {timeout.TotalSeconds:0.#} s");

            // A loop that was blocked must not propose it later.
            message.Answer.TrySetResult(unknown);
            return unknown;
        }
        catch (OperationCanceledException)
        {
            return ProposeResult.Unknown(RequestBook.Stopped);
        }
    }

    /// <inheritdoc/>
    public async Task<ulong> ReadIndex(TimeSpan timeout)
    {
        CancellationToken stopped = Volatile.Read(ref _actorStopped).Token, abandoned = Volatile.Read(ref _readsAbandoned).Token;
        if (_status.Phase != RaftPhase.Running)
            throw new TimeoutException($"The read failed because the metadata replica is not running ({_status.Phase}).");
        try
        {
            if (Interlocked.Increment(ref _readers) > _readersMax)
                throw RequestBook.Refused(RequestBook.TooMany);
            RaftRequests.Read message = Reads.Join(out bool send);
            if (send)
                _post(message);
            return await message.Answer.Task.WaitAsync(timeout, _time, abandoned).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw RequestBook.Refused(stopped.IsCancellationRequested ? RequestBook.Stopped : RequestBook.CatchingUp);
        }
        finally
        {
            Interlocked.Decrement(ref _readers);
        }
    }

    /// <inheritdoc/>
    public async Task<ChangeResult> Change(MembershipChange change, TimeSpan timeout)
    {
        if (_status.Phase != RaftPhase.Running)
            return ChangeResult.Later($"the replica is {_status.Phase}");
        var message = new RaftRequests.Change(change);
        _post(message);
        try
        {
            return await message.Answer.Task.WaitAsync(timeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return ChangeResult.Unknown($"no response within {timeout.TotalSeconds:0.#} s");
        }
    }

    /// <inheritdoc/>
    public async Task<bool> Transfer(uint node, TimeSpan timeout)
    {
        var message = new RaftRequests.Transfer(node);
        _post(message);
        return await message.Answer.Task.WaitAsync(timeout, _time).ConfigureAwait(false);
    }

    private static void Abandon(ref CancellationTokenSource waiting)
    {
        // The simulation must stay on its thread.
        CancellationTokenSource abandoned = Interlocked.Exchange(ref waiting, new());
        if (AnswerOptions.Current == TaskCreationOptions.None)
            abandoned.Cancel();
        else
            _ = abandoned.CancelAsync();
    }
}

/// <summary>What the door asks its actor, inside one process; answers come through the task.</summary>
internal static class RaftRequests
{
    public sealed record Propose(ByteString Command, bool Grows) : INoSerializationVerificationNeeded
    {
        public TaskCompletionSource<ProposeResult> Answer { get; } = new(AnswerOptions.Current);
    }

    public sealed record Read : INoSerializationVerificationNeeded
    {
        public TaskCompletionSource<ulong> Answer { get; } = new(AnswerOptions.Current);
    }

    /// <summary>Ends the pause of an idle group.</summary>
    public sealed record Wake : INoSerializationVerificationNeeded;

    /// <inheritdoc cref="RaftNode.Rejoin"/>
    public sealed record Rejoin(VoteFloor Floor) : INoSerializationVerificationNeeded;

    /// <summary>The journal on disk is damaged.</summary>
    public sealed record Rewrite : INoSerializationVerificationNeeded;

    /// <summary>The state cannot be used any more.</summary>
    public sealed record Fail(string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Another replica begins to send a snapshot.</summary>
    public sealed record Offered(RaftMessage Message) : INoSerializationVerificationNeeded
    {
        public TaskCompletionSource<bool> Answer { get; } = new(AnswerOptions.Current);
    }

    /// <summary>A snapshot that another replica sent was received into a folder.</summary>
    public sealed record Received(RaftMessage Message) : INoSerializationVerificationNeeded;

    /// <summary>A snapshot to another replica has ended.</summary>
    public sealed record Sent(ReplicaId To, ulong Index, bool Delivered) : INoSerializationVerificationNeeded;

    /// <summary>Changes the configuration by one step.</summary>
    public sealed record Change(MembershipChange Step) : INoSerializationVerificationNeeded
    {
        public TaskCompletionSource<ChangeResult> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Hands leadership to the voter on a node.</summary>
    public sealed record Transfer(uint Node) : INoSerializationVerificationNeeded
    {
        public TaskCompletionSource<bool> Answer { get; } = new(AnswerOptions.Current);
    }
}
