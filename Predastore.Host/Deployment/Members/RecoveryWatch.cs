using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Files;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// Makes a host follow a <see cref="RecoveryMark"/>. Its earlier replica stops, and the next start sets it aside, so that the old
/// replicas cannot be a second group. Invariant: a replica that has joined the recovered group stays.
/// </summary>
internal sealed class RecoveryWatch(LocalMember member, ClusterNode node, MemberGossip gossip, Func<string, Task> restartAsync)
{
    private static readonly TimeSpan IdlePause = TimeSpan.FromMinutes(1);

    private Task? _greeting;

    /// <summary>What a running node does when it hears of a recovery.</summary>
    internal enum Step
    {
        Wait,
        Continue,

        /// <summary>It has no metadata to set aside, but its disks may be registered with the old group.</summary>
        Restart,
        SetAside,
    }

    public Job Job => new("following a recovery", JobEffects.None, TimeSpan.FromMilliseconds(250), RoundAsync)
    {
        FirstPause = TimeSpan.Zero,
    };

    public static Step StepFor(RaftStatus? replica, RecoveryMark recovery) => replica switch
    {
        null or { Phase: RaftPhase.Running, Members.Voters.IsEmpty: true } => Step.Restart,
        { Phase: RaftPhase.Bootstrapping } => Step.Continue,
        _ when replica.Members.Contains(new ReplicaId(recovery.Node, recovery.Incarnation)) => Step.Continue,
        { Phase: RaftPhase.Recovering, Reason: "" } => Step.Wait,
        _ => Step.SetAside,
    };

    /// <summary>Sets an earlier replica and its mirrors aside. The caller has locked the directories.</summary>
    /// <exception cref="StartupException">They cannot be moved.</exception>
    public static void BeforeStart(LocalMember member, NodePlan node, DateTimeOffset now, Action<string> warn)
    {
        if (member.State is not { PredatesRecovery: true, Definition.Recovery: { } recovery })
            return;
        string cause = $"the metadata was recovered on node {recovery.Node}";
        try
        {
            new MetadataSwap(node.Db, node.UnfencedDisks.Select(disk => disk.Folder))
                .Run(null, now, kept => warn($"{cause}, so this node gets a new replica; the previous one is kept in {kept}"));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"{cause}, but this node cannot set its previous replica aside: {error.Message}; "
                + "repair or unmount that drive, and start again");
        }

        Follow(member, recovery);
    }

    private static void Follow(LocalMember member, RecoveryMark recovery)
        => member.Change(state => state with { FollowedRecovery = recovery, NeedsScrub = true });

    private async Task RoundAsync(JobRound round)
    {
        // Old replicas must hear of a recovery before they elect a leader. Each host is asked alone, as some are dead.
        _greeting ??= Task.WhenAll(member.Definition.Members.Where(_ => !member.IsProvisional)
            .Select(other => gossip.ExchangeAsync([other], [], round.Cancel)));
        Task changed = member.NextState;
        if (member.State is { PredatesRecovery: true, Definition.Recovery: { } recovery })
            round.IsLast = await HearAsync(recovery);
        else if (!member.State.NeedsScrub)
            (round.Pause, round.Wake) = (IdlePause, changed);
        else if (node.IsReady)
            await ScrubAsync(round.Cancel);
    }

    private async Task<bool> HearAsync(RecoveryMark recovery)
    {
        Step step = StepFor(node.Replica, recovery);
        if (step is Step.Continue or Step.Restart)
            Follow(member, recovery);
        if (step is Step.Wait or Step.Continue)
            return false;

        // A node that stops gracefully still serves for a while.
        if (step == Step.SetAside)
            node.StopReplica($"the metadata was recovered on node {recovery.Node}");
        await restartAsync($"the recovery of the metadata on node {recovery.Node}");
        return true;
    }

    // A recovery forgets the boot counts, so nothing else notices a disk that is older than the metadata.
    private async Task ScrubAsync(CancellationToken cancel)
    {
        if (member.Definition.Find(member.Node)?.Disks is not [_, ..] disks
            || (await node.Scrubs.BeginAsync(disks, cancel)).Count > 0)
            member.Change(state => state with { NeedsScrub = false });
    }
}
