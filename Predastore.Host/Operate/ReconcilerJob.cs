using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using Predastore.Host.Config;
using Predastore.Host.Plans;

namespace Predastore.Host.Operate;

/// <summary>
/// Takes the steps of the <see cref="Reconciler"/> on the leader, one in each round. Once the cluster is healthy and matches its
/// definition, a round only looks at what this node has in memory.
/// </summary>
internal sealed partial class ReconcilerJob(CurrentCluster current, ClusterNode node, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), StepPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SlowPause = TimeSpan.FromSeconds(5), SlowAfter = TimeSpan.FromMinutes(1);

    // A forgotten node stops. A 'node remove' that waits on that very node takes this step first, and so gets its response.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromSeconds(5);

    private readonly ClusterSteps _steps = new(current, node);
    private readonly DeadNodes _dead = new(node.TimeOf("predastore.maintenance.move-replica-after"));
    private readonly long _started = time.GetTimestamp();
    private volatile string[] _pending = [];
    private Inputs? _inputs;
    private bool _isSettled;
    private ulong _commitBefore;
    private long _changed, _neededAll;

    public Job Job => new("reconciliation of the cluster", JobEffects.DeletesData | JobEffects.PausesItself, Pause, RoundAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    public IEnumerable<string> Warnings() => node.Replica is { Role: RaftRole.Leader } raft && raft.Term == _inputs?.Term
        ? _pending.Select(text => $"the cluster is {text}")
        : [];

    [LoggerMessage(Level = LogLevel.Information, Message = "The cluster is {Step}")]
    private static partial void LogStep(ILogger log, string step);

    private async Task RoundAsync(JobRound round)
    {
        if (!_steps.IsAutomatic
            || node is not { HasJoined: true, IsLeaving: false, Replica: { } raft, Reports.LastSeen: { } view })
            return;

        // Every start of a node commits entries, so a voter that was replaced or has stopped falls behind.
        bool isBehind = raft.Matches.Values.Any(held => held < _commitBefore);
        _commitBefore = raft.Commit;
        var inputs = new Inputs(current.Now, raft.Term, raft.Members, view.Epoch, node.Topology.View.Version);
        if (inputs != _inputs)
            (_inputs, _isSettled, _changed) = (inputs, false, time.GetTimestamp());
        if (_isSettled && !isBehind)
            return;

        _isSettled = false;
        (WantedCluster wanted, ObservedCluster observed) = await _steps.ObserveAsync(round.Cancel);
        if (observed.Leader.Id != raft.Id)
            return;
        observed = observed with { Dead = _dead.Update(wanted, observed, time.GetElapsedTime(_started)) };
        IReadOnlyList<ReconcileStep> plan = Reconciler.Plan(wanted, observed);
        _isSettled = plan.Count == 0 && _dead.IsEmpty && observed.InMaintenance.Count == 0
            && wanted.Nodes.All(one => observed.Nodes.GetValueOrDefault(one.Node) is { FailedDisks.Count: 0 });
        if (await TakeOneAsync(plan, new ClusterState(wanted, observed), round.Cancel))
            round.Pause = StepPause;
        else if (!_isSettled && time.GetElapsedTime(_changed) > SlowAfter)
            round.Pause = SlowPause;
        round.Progress = _pending is [var first, ..] ? new JobProgress(first) : null;
    }

    // A step that is refused must not hold up those of other nodes.
    private async Task<bool> TakeOneAsync(IReadOnlyList<ReconcileStep> plan, ClusterState state, CancellationToken cancel)
    {
        if (!plan.Any(step => step is ReconcileStep.Forget) || _neededAll == 0)
            _neededAll = time.GetTimestamp();
        string[] pending = [.. plan.Select(step => step.Text)];
        ChangeResult? result = null;
        foreach ((int at, ReconcileStep step) in plan.Index())
        {
            if (step is ReconcileStep.Wait || (step is ReconcileStep.Forget && time.GetElapsedTime(_neededAll) < ForgetAfter))
                continue;
            using (ChangeScope.Begin(_ => new AuditRow { Who = "reconciler", Action = "reconcile", Target = step.Text }))
                result = await _steps.TakeAsync(step, state, cancel);
            if (result.Outcome == ChangeOutcome.Done)
                LogStep(log, step.Text);
            else
                pending[at] = $"{step.Text}, but {result.Reason}";
            if (result.Outcome is ChangeOutcome.Done or ChangeOutcome.Unknown)
                break;
        }

        _pending = pending;
        return result?.Outcome == ChangeOutcome.Done;
    }

    private sealed record Inputs(ClusterMap Map, ulong Term, Membership Members, ulong Epoch, long Topology);
}
