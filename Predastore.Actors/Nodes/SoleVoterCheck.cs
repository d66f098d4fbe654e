using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Nodes;

/// <summary>
/// A sole voter records its own boot count, so nobody refuses it if it is rolled back to a time before the cluster grew. It
/// therefore serves only after it has asked the nodes that it knows, and after unknown ones have had the time to connect.
/// </summary>
internal sealed class SoleVoterCheck(ClusterNodeSettings settings, NodeReplica replica, TimeProvider time)
{
    // The others send a missing host the cluster definition every 3 seconds, and version 0.4.0 does so every 30.
    private static readonly TimeSpan ListenFor = TimeSpan.FromSeconds(5), StrangerMax = TimeSpan.FromSeconds(45);

    private readonly long _startedAt = time.GetTimestamp();

    /// <summary>True if the group has gone on without a replica that takes itself for the sole voter.</summary>
    /// <param name="own">Its status after the survey.</param>
    /// <param name="restoredMs">When its metadata was last restored. The replicas from before that prove nothing.</param>
    /// <param name="survey">What the others said.</param>
    /// <param name="fault">Its drive may have failed during the survey. That can pass, but a rollback is final.</param>
    public static bool IsOvertaken(RaftStatus own, long restoredMs, ReplicaSurvey survey, ReplicaFault? fault) => own.IsSoleVoter
        && (fault is { Kind: ReplicaFaultKind.RolledBack }
            || survey.Reports.Values.Any(other => other.Commit > own.LastIndex
                && Membership.From(other.Members) is { Voters.Length: > 1 } members && members.IsVoter(own.Id))
            || (survey.IsOf(own.ClusterId) && survey.Rows!.Cluster.RestoredMs == restoredMs));

    /// <summary>Reports a rollback as the fault of the replica, or lets it serve once the wait is over.</summary>
    public async Task RunAsync(Func<Task<ReplicaSurvey>> ask)
    {
        if (replica.Status.Phase != RaftPhase.Running)
            return;
        if (replica.Status.IsSoleVoter)
        {
            uint[] known = [.. settings.System.DbNodes];
            ReplicaSurvey survey = await ask().ConfigureAwait(false);
            long restoredMs = survey.Rows is null
                ? 0
                : replica.Machine.Answer(new Query { GetCluster = new GetCluster() }).Cluster?.RestoredMs ?? 0;
            if (IsOvertaken(replica.Status, restoredMs, survey, replica.Raft.Group.Fault))
                replica.Raft.Refuse("it is an older copy from before the cluster grew", ReplicaFaultKind.RolledBack);
            if (MustWait(survey) || known.Length != settings.System.DbNodes.Count)
                return;
        }

        replica.AwaitsPeers = false;
    }

    private bool MustWait(ReplicaSurvey survey)
    {
        TimeSpan waited = time.GetElapsedTime(_startedAt);
        return settings.Repair!.MayHaveUnknownPeers && survey.Reports.Count == 0
            && waited < (settings.System.Trust!.HasMetUnknownNode ? StrangerMax : ListenFor);
    }
}
