using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Predastore.Actors.Hosting;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Repair;

namespace Predastore.Actors.Raft;

/// <summary>
/// Hosts the <see cref="ReplicaLoop"/> of a node with a mailbox, a timer and the journal. After a failed write the actor stops, and the next one
/// recovers before it sends anything.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "PostStop ends the threads")]
public sealed class RaftActor : UntypedPersistentActor, IReplicaHost
{
    /// <summary>Name under <c>/user</c>, the same on every node with a replica.</summary>
    public const string Name = "raft";

    /// <summary>Under which the journal keeps its events.</summary>
    internal const string JournalId = "raft";

    private readonly RaftShellSettings _settings;
    private readonly RaftGroup _group;
    private readonly IActorRef _self;
    private readonly LoopTurns _turns;
    private readonly JournalFold _journal;
    private readonly ApplierThreads _applier = new();
    private ReplicaLoop? _loop;
    private TickTimer? _ticks;
    private string _failure = "";

    /// <summary>Creates the actor; it attaches itself to the group.</summary>
    public RaftActor(RaftShellSettings settings, RaftGroup group)
    {
        (_settings, _group, _self) = (settings, group, Self);
        _turns = new LoopTurns(settings.Peers, ((IReplicaHost)this).Post);
        _journal = new JournalFold(settings.Initial);
        JournalPluginId = RaftJournal.PluginId;
    }

    /// <inheritdoc/>
    public override string PersistenceId => JournalId;

    /// <inheritdoc/>
    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    /// <summary>Props of the actor.</summary>
    public static Props Props(RaftShellSettings settings, RaftGroup group)
        => Akka.Actor.Props.Create(() => new RaftActor(settings, group));

    void IReplicaHost.Persist(JournalEvent saved, Action durable) => PersistAsync(saved, _ => _turns.Run(durable));

    void IReplicaHost.DeleteEarlierEvents() => DeleteMessages(LastSequenceNr - 1);

    void IReplicaHost.Post(object message) => _self.Tell(message, ActorRefs.NoSender);

    void IReplicaHost.Offer(object message) => _turns.Offer(message);

    void IReplicaHost.RunAside(Func<Task> work) => _ = Task.Run(work);

    void IReplicaHost.RunStage(ApplyStage stage, Action work) => _applier.Run(stage, work);

    /// <inheritdoc/>
    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case JournalEvent saved: _journal.Add(saved); break;
            case RecoveryCompleted: Start(_settings, _journal); break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>The handlers of a <see cref="ReceivePersistentActor"/> would be interpreted in the native executable.</summary>
    protected override void OnCommand(object message)
    {
        if (message is DeleteMessagesFailure failure)
            Log.Warning("Could not delete old events of the journal: {0}", failure.Cause.Message);
        else if (message is not DeleteMessagesSuccess && !_turns.Receive(message))
            Unhandled(message);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        _turns.Serve(null);
        _ticks?.Stop();
        _loop?.Stop();
        _applier.Dispose();
        _group.Publish(_group.Status with
        {
            Phase = _loop?.HaltReason is null ? RaftPhase.Recovering : RaftPhase.Halted,
            Reason = _loop?.HaltReason ?? (_failure is "" ? _group.ApplyFailure ?? "" : _failure),
            Readable = false,
        });
        _group.AbandonRequests();
        base.PostStop();
    }

    /// <inheritdoc/>
    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        // An open database would go on writing under its path, whatever is mounted there later.
        _settings.Machine.Close();
        if (!GivesUp(reason, _settings.Nodes.Count == 1))
            base.OnRecoveryFailure(reason, message);
    }

    /// <inheritdoc/>
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _failure = cause.Message;
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    /// <inheritdoc/>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
        => throw new IOException($"The journal rejected event {sequenceNr}.", cause);

    // Trying again cannot repair damage. A node with peers goes on serving through them, and the only voter ends its node.
    private bool GivesUp(Exception error, bool isSoleVoter)
    {
        _failure = error is Akka.Pattern.OpenCircuitException ? _group.Status.Reason : error.GetBaseException().Message;
        if (_settings.ReplayFailures.Note(error) is { } reason)
        {
            _settings.GiveUp(_failure = reason);
            return true;
        }

        if (error.GetBaseException() is not ((JournalDamagedException or StateLostException) and var damage))
            return false;
        if (isSoleVoter)
            _settings.GiveUp(_failure = _settings.Advice.For(damage.Message, isSoleVoter));
        else
            _group.Report(new ReplicaFault(ReplicaFaultKind.Damaged, _failure));
        return isSoleVoter;
    }

    private void Start(RaftShellSettings settings, JournalFold journal)
    {
        try
        {
            _loop = new ReplicaLoop(settings, _group, journal, this, Log);
        }
        catch (Exception error)
        {
            if (!GivesUp(error, journal.State.Log.Membership.Voters is [var only] && only == settings.Self))
                throw;
            Context.Stop(Self);
            return;
        }

        _loop.PublishApplyFault();
        settings.ReplayFailures.NoteSuccess();
        _ticks = StartTicks(Context.System.Scheduler.Advanced);
        _turns.Serve(message => _ticks.Deliver(_loop, message));

        // A single server elects itself at its first tick, and its start waits for that.
        if (settings.Nodes.Count == 1)
            _self.Tell(ReplicaLoop.Tick);
    }

    // A timer of the actor would wake its thread for every tick. The scheduler rounds times up, so ask for half a tick less.
    private TickTimer StartTicks(IActionScheduler scheduler)
    {
        TimeSpan tick = SleepingScheduler.Rounded(_settings.TickInterval);
        return new TickTimer(tick, _settings.Time,
            delay => scheduler.ScheduleRepeatedlyCancelable(delay > tick / 2 ? delay - (tick / 2) : default, tick, OnTimer));
    }

    // A loop that is blocked in a disk call cannot report that itself. It publishes its status again after this tick.
    private void OnTimer()
    {
        // A leader waits until the others have had the time to replace it. A sole voter is never replaced.
        RaftStatus status = _group.Status;
        int ticksMax = (status.Role == RaftRole.Leader ? 3 : 1) * _settings.Core.ElectionTicks;
        if (_turns.CountTick() > ticksMax && status is not { Role: RaftRole.Leader, Members.Voters.Length: 1 })
            _group.LeaveReadsToOthers();
        _turns.Offer(ReplicaLoop.Tick);
    }
}
