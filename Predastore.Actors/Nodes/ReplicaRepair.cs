using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Repair;
using Predastore.Actors.Reconciliation;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Replaces this node's replica when it has a <see cref="ReplicaFault"/>: the node quarantines it and restarts with an empty one,
/// which the leader adds. Until then the node serves through the others. Invariant: no replica is given up unless a leader has
/// just proved a quorum that does not need it.
/// </summary>
internal sealed partial class ReplicaRepair(
    ClusterNodeSettings settings, NodeReplica replica, ClusterViewHolder cluster, BulkRequest send, TimeProvider time,
    ILogger log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), StartPause = TimeSpan.FromMilliseconds(200);

    // A removal by the operator reaches the cluster definition within this time.
    private static readonly TimeSpan RemovedFor = TimeSpan.FromSeconds(5);

    // Twice the longest pause after which a replica tries its drive again.
    private static readonly TimeSpan FailingFor = TimeSpan.FromSeconds(20);

    private SnapshotFailure? _madeRoomFor;
    private readonly ReplicaRepairSettings _host = settings.Repair!;
    private readonly SoleVoterCheck _soleVoter = new(settings, replica, time);
    private readonly RecoveryAdvice _advice = NodeReplica.AdviceOf(settings);
    private long? _removedAt, _failingAt, _writableAt;
    private volatile bool _isRestarting;
    private volatile ReplicaFault? _handled;

    /// <summary>Ends the node, where the cluster is too old to replace a replica by itself.</summary>
    public required Action<NodeRefusedException> End { get; init; }

    /// <summary>The directories of the node that are in use; null until it has joined.</summary>
    public required Func<IEnumerable<string>?> OpenDirectories { get; init; }

    public Job Job => new("repair of the metadata replica", JobEffects.None, Pause, RoundAsync) { FirstPause = TimeSpan.Zero };

    private RaftReplica Raft => replica.Raft;

    private DiskQueue Queue => DiskQueue.Of(Raft.Settings.DataPath);

    private bool IsRefused => replica.Status.Phase == RaftPhase.Refused;

    private uint KnownLevel => Math.Max(replica.Machine.ClusterFeatureLevel, cluster.Current?.FeatureLevel ?? 0);

    /// <summary>Keeps a node from opening its disks if it is about to restart or to end.</summary>
    public async Task SettleAsync(CancellationToken cancel)
    {
        while (_isRestarting || replica.IsHeld || (Raft.Group.Fault is { } fault && fault != _handled))
            await Task.Delay(StartPause, time, cancel).ConfigureAwait(false);
    }

    private static bool IsOutvoted(SafetyHolds? holds, uint node, ulong incarnation)
        => holds?.Divergence is { Outvoted: true } found
            && found.Suspects.Any(one => (one.Node, one.Incarnation) == (node, incarnation));

    private async Task RoundAsync(JobRound round)
    {
        await _soleVoter.RunAsync(() => AskAsync(round.Cancel)).ConfigureAwait(false);
        if (replica.Status.Phase == RaftPhase.Bootstrapping)
        {
            AdmitEmpty(await AskAsync(round.Cancel).ConfigureAwait(false));
        }
        else if (settings.System.DbNodes.Count > 1 && FindFault() is { } fault)
        {
            try
            {
                await RepairAsync(fault, round.Cancel).ConfigureAwait(false);
            }
            finally
            {
                _handled = fault;
            }
        }
        else
        {
            (replica.Outlook, _writableAt) = ("", null);
            if (KnownLevel >= Feature.Reconciler && replica.Answers && OpenDirectories() is { } directories)
                replica.Drive.Note(settings.DiskOfReplica is null ? directories : []);
        }

        round.IsLast = _isRestarting;
        round.Pause = replica.AwaitsPeers && !replica.IsOutOfService ? StartPause : null;
        if (KnownLevel >= Feature.Reconciler && !_isRestarting && !IsRefused && !replica.IsHung)
            await MakeRoomAsync(round.Cancel).ConfigureAwait(false);
    }

    private Task<ReplicaSurvey> AskAsync(CancellationToken cancel)
        => ReplicaSurvey.AskAsync(send, settings.System.DbNodes.Where(node => node != settings.System.Node), cancel);

    private void AdmitEmpty(ReplicaSurvey survey)
    {
        if (survey.Rows is null)
        {
            if (Raft.Settings.UsedDisk is not null)
                Explain(replica.Status.Reason, WithoutQuorum());
        }
        else if (survey.Rows.Cluster.FeatureLevel >= Feature.Reconciler && survey.IsOf(Raft.Settings.UsedDisk?.ClusterId))
        {
            // On a full drive the new replica needs the space of the old one. Else it stays until the disks have been compared.
            if (!Raft.Settings.HasRoom())
                Trim(survey);
            Raft.Admission = EmptyAdmission.Confirmed;
        }
        else
        {
            Raft.Admission = EmptyAdmission.Manual;
        }
    }

    private ReplicaFault? FindFault()
    {
        RaftStatus status = replica.Status;
        bool isOutside = status is { Phase: RaftPhase.Running, Outside: true, Members.Voters.IsEmpty: false };
        bool isRemoved = HasLasted(ref _removedAt, isOutside && _host.ShouldVote(), RemovedFor);
        bool isFailing = HasLasted(ref _failingAt, replica.IsOutOfService, FailingFor);
        if (Raft.Group.Fault is { } reported)
            return reported;
        if (isFailing)
            return new(ReplicaFaultKind.Unavailable, "its drive is failing");
        if (isRemoved)
            return new(ReplicaFaultKind.Removed, "the metadata group has dropped it");
        return IsOutvoted(cluster.Current?.Holds, status.Id.Node, status.Id.Incarnation)
            ? new(ReplicaFaultKind.Diverged, "it differs from the majority")
            : null;
    }

    private async Task RepairAsync(ReplicaFault fault, CancellationToken cancel)
    {
        if (fault.Kind == ReplicaFaultKind.RolledBack && KnownLevel >= Feature.Reconciler)
            Raft.RefuseForGood(fault.Reason);
        ReplicaSurvey survey = await AskAsync(cancel).ConfigureAwait(false);
        if ((survey.Rows?.Cluster.FeatureLevel ?? cluster.Current?.FeatureLevel) < Feature.Reconciler)
        {
            LeaveToOperator(fault);
        }
        else if (fault.Kind == ReplicaFaultKind.Unavailable)
        {
            await RepairDriveAsync(fault, survey, cancel).ConfigureAwait(false);
        }
        else if (fault.Kind == ReplicaFaultKind.Diverged && replica.Leads)
        {
            uint heir = survey.Reports.FirstOrDefault(one => one.Value is { Role: ReplicaRoles.Follower, Readable: true }
                && !IsOutvoted(cluster.Current?.Holds, one.Key, one.Value.Incarnation)).Key;
            await Raft.Group.Transfer(heir, NodePeers.Timeout).ConfigureAwait(false);
        }
        else if (IsConfirmed(fault, survey))
        {
            await ReplaceAsync(fault, survey, cancel).ConfigureAwait(false);
        }
    }

    // A replica that catches up may see a removal or a verdict that no longer holds.
    private bool IsConfirmed(ReplicaFault fault, ReplicaSurvey survey) => fault.Kind switch
    {
        ReplicaFaultKind.Removed => survey.Rows is not null && !survey.Members.Contains(Raft.Self),
        ReplicaFaultKind.Diverged => IsOutvoted(survey.Rows?.Holds, Raft.Self.Node, Raft.Self.Incarnation),
        _ => true,
    };

    private void LeaveToOperator(ReplicaFault fault)
    {
        if (IsRefused)
        {
            _isRestarting = true;
            End(new(fault.Kind == ReplicaFaultKind.Unavailable
                ? $"{fault.Reason}. Start the node again when its drive works"
                : _advice.For(fault.Reason, isSoleVoter: false)));
        }
        else if (fault.Kind is not (ReplicaFaultKind.Unavailable or ReplicaFaultKind.Removed))
        {
            Explain(fault.Reason, _advice.ByHand);
        }
    }

    private async Task RepairDriveAsync(ReplicaFault fault, ReplicaSurvey survey, CancellationToken cancel)
    {
        // A restart would wait for a drive that hangs, and would not empty a full one.
        if (replica.IsHung || (!IsRefused && replica.Space is { TotalBytes: > 0 } && !Raft.Settings.HasRoom()))
            return;
        bool works = await OnDriveAsync(() => replica.Drive.WhyUnmounted() is null && replica.Drive.Probe() is null, cancel)
            .ConfigureAwait(false);
        bool isStuck = HasLasted(ref _writableAt, works, FailingFor);
        if (!works && !(_host.CanMove && HasWorkingDisk()))
            Explain(fault.Reason, "The node uses the other replicas until this drive or a new one works");
        else if (isStuck && !IsRefused && await OnDriveAsync(() => Raft.Folder.IsInPlace, cancel).ConfigureAwait(false))
            await ReplaceAsync(new(ReplicaFaultKind.Damaged, "its files cannot be read"), survey, cancel).ConfigureAwait(false);
        else if ((!works || isStuck || IsRefused) && (works || MayGiveUp(fault, survey)) && IsDue(fault))
            await RestartAsync().ConfigureAwait(false);
    }

    // Without one the next start would fail, while this run still serves through the other nodes.
    private bool HasWorkingDisk() => (OpenDirectories() ?? []).Any(directory => directory != settings.NodeFolder
        && DiskQueue.Of(directory).AnswerOr(false, () => settings.Disk.Exists(Path.Combine(directory, IdentityFile.Name))
            && replica.Drive.Probe(directory) is null));

    private async Task ReplaceAsync(ReplicaFault fault, ReplicaSurvey survey, CancellationToken cancel)
    {
        if (!MayGiveUp(fault, survey) || !IsDue(fault))
            return;
        Raft.Refuse(fault.Reason, fault.Kind);
        try
        {
            string kept = await OnDriveAsync(() =>
            {
                // The replica may have run from its mirrors.
                if (!settings.NewReplica && replica.Drive.WhyUnmounted() is { } unmounted)
                    throw new IOException(unmounted);
                Trim(survey);
                return replica.Replacement.Request(fault.Kind == ReplicaFaultKind.RolledBack, replica.Status.IsSoleVoter);
            }, cancel).ConfigureAwait(false);
            Explain(fault.Reason, $"The node creates a new replica, and keeps the old one in {kept}");
        }
        catch (IOException error) when (DiskHealth.IsDriveFault(error))
        {
            Raft.Refuse(error.Message, ReplicaFaultKind.Unavailable);
            return;
        }

        await RestartAsync().ConfigureAwait(false);
    }

    private bool MayGiveUp(ReplicaFault fault, ReplicaSurvey survey)
    {
        if (survey.IsOf(Raft.Identity?.ClusterId ?? Raft.Settings.UsedDisk?.ClusterId) && HasQuorum(survey))
            return true;
        if (Raft.Group.ApplyFailure is not null)
            Explain(fault.Reason, "It is replaced once a quorum of other replicas has applied that entry");
        else
            Explain(fault.Reason, replica.IsOutOfService ? WithoutQuorum() : "It is replaced once enough other replicas run");
        return false;
    }

    private bool HasQuorum(ReplicaSurvey survey) => Reconciler.MayQuarantine(
        survey.ViewOf(Raft.Self.Node, replica.Report()),
        survey.Reports.Where(one => !IsOutvoted(survey.Rows?.Holds, one.Key, one.Value.Incarnation))
            .Select(one => survey.ViewOf(one.Key, one.Value)));

    private bool IsDue(ReplicaFault fault)
    {
        if (_host.Backoff.IsDue)
            return true;
        string delay = DurationText.Format((long)_host.Backoff.Delay.TotalSeconds);
        Explain(fault.Reason, $"It has failed again, so the node waits {delay} between repairs. "
            + "Check the drive and the memory of this host");
        return false;
    }

    // After a restore or a rollback of the whole cluster, an old replica may know more than the group.
    private bool MayTrim(ReplicaSurvey survey) => survey.Rows!.Holds is not { KeepsUnknownShards: true } && HasQuorum(survey);

    private void Trim(ReplicaSurvey survey)
    {
        if (MayTrim(survey))
            replica.Replacement.Trim();
    }

    // A drive with room for only one replica would never get the complete new one that lets a scrub delete the old one.
    private async Task MakeRoomAsync(CancellationToken cancel)
    {
        Quarantine old = replica.Replacement.Own;
        SnapshotFailure? failure = replica.Status.SnapshotFailure;

        // Each snapshot that does not fit costs one entry.
        bool blocksSnapshot = failure is { LacksRoom: true } && !ReferenceEquals(failure, _madeRoomFor);
        bool isNew = !replica.Status.Members.IsVoter(Raft.Self) && OpenDirectories() is not null;
        if (!(blocksSnapshot || isNew) || !Queue.AnswerOr(false, blocksSnapshot ? old.Entries.Any : old.IsInTheWay))
            return;
        ReplicaSurvey survey = await AskAsync(cancel).ConfigureAwait(false);
        if (!survey.IsOf(Raft.Identity?.ClusterId) || !MayTrim(survey))
            return;
        await Queue.Call(blocksSnapshot ? old.DeleteOldest : old.MakeRoom).WaitAsync(cancel).ConfigureAwait(false);
        _madeRoomFor = failure;
    }

    private Task RestartAsync()
    {
        _isRestarting = true;
        _host.Backoff.Count();
        return _host.RestartAsync("the repair of its metadata replica");
    }

    private string WithoutQuorum()
        => "The node replaces it once the other replicas have a quorum, and keeps all files until then. "
            + $"Start the other nodes. If their metadata is lost too, stop all nodes and {_advice.Restore}";

    private void Explain(string reason, string outlook)
    {
        if (reason.Length == 0 || replica.Outlook == outlook)
            return;
        replica.Outlook = outlook;
        LogFault(log, reason.TrimEnd('.'), outlook);
    }

    private bool HasLasted(ref long? since, bool holds, TimeSpan duration)
        => (since = holds ? since ?? time.GetTimestamp() : null) is { } from && time.GetElapsedTime(from) >= duration;

    private Task<T> OnDriveAsync<T>(Func<T> call, CancellationToken cancel) => Queue.Call(call).WaitAsync(cancel);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metadata replica of this node cannot be used: {Reason}. {Outlook}")]
    private static partial void LogFault(ILogger log, string reason, string outlook);
}
