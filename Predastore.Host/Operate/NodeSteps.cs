using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using Predastore.Http.Admin;

namespace Predastore.Host.Operate;

/// <summary>
/// Follows the reconciler's steps for one node, on behalf of a command. Where the leader's job runs, only that job changes the
/// voters. The steps for disks are compare-and-set, so a command also takes them itself, and a hold does not stop it.
/// </summary>
internal sealed class NodeSteps(ClusterSteps steps, uint node)
{
    private static readonly TimeSpan ElectionMax = TimeSpan.FromSeconds(20), Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Changes each observation, for what a command wants and cannot store.</summary>
    public Func<ClusterState, ClusterState> Adjust { get; init; } = state => state;

    /// <summary>Observes the cluster. It waits for an election, which the command itself may have caused.</summary>
    public async Task<ClusterState> ObserveAsync(CancellationToken cancel)
    {
        for (long started = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Pause, cancel))
        {
            try
            {
                return Adjust(await steps.ObserveAsync(cancel));
            }
            catch (StoreException) when (TimeProvider.System.GetElapsedTime(started) < ElectionMax)
            {
                // There may be a leader after the pause.
            }
        }
    }

    /// <summary>Returns what the cluster is still doing for the node; null if nothing is left.</summary>
    public async Task<string?> AdvanceAsync(CancellationToken cancel)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            ClusterState state = await ObserveAsync(cancel);
            ReconcileStep[] own =
                [.. Reconciler.Plan(state.Wanted, state.Observed with { Holds = new() }).Where(step => step.Node == node)];
            if (own.Length == 0)
                return null;
            (string pending, TimeSpan limit) = (own[0].Text, TimeSpan.Zero);
            if (Array.Find(own, step => IsForCommand(step, state.Wanted)) is { } next)
            {
                ChangeResult result = await steps.TakeAsync(next, state, cancel);
                if (result.Outcome == ChangeOutcome.Refused)
                    throw new AdminException(AdminFault.Refused, result.Reason);
                if (result.Outcome != ChangeOutcome.Done)
                    pending = $"{next.Text}, but {result.Reason}";
                else if (next is ReconcileStep.Forget)
                    return null;
                else
                    limit = ElectionMax;
            }

            if (TimeProvider.System.GetElapsedTime(started) >= limit)
                return pending;
            await Task.Delay(Pause, cancel);
        }
    }

    private static bool IsForCommand(ReconcileStep step, WantedCluster wanted) => step switch
    {
        ReconcileStep.Wait or ReconcileStep.AssignReplica => false,
        ReconcileStep.ChangeGroup => !wanted.MovesReplicas,
        _ => true,
    };
}
