using Predastore.Actors.Raft;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Members;

/// <summary>What a node was started with. To change any of it, the node restarts within its process.</summary>
/// <param name="Plan">The node.</param>
/// <param name="Location">Where it runs.</param>
/// <param name="Root">The root key that it accepts.</param>
/// <param name="OwnsRoot">False if it takes that key from the other hosts.</param>
/// <param name="Settings">The shared settings in use.</param>
/// <param name="Rejected">Newer settings with which it could not start.</param>
/// <param name="Restart">Stops the node, so that it starts again.</param>
internal sealed record MemberRun(
    NodePlan Plan, MemberLocation Location, RootKey Root, bool OwnsRoot, SharedSettings Settings,
    RejectedSettings? Rejected, CancellationTokenSource Restart)
{
    private volatile AppliedSettings? _applied;

    /// <summary>Null if this host has no file with settings.</summary>
    public OwnSettings? Own { get; init; }

    /// <summary>True for the first start of a single server, which is ready only once its definition is stored.</summary>
    public bool IsNewStore { get; init; }

    /// <summary>Between two rounds of the member's jobs.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(Plan.IsDevelopment ? 1 : 3);

    public bool LacksReplica(LocalMember member) => Plan.Db is null && member.View.Find(member.Node) is { HasReplica: true };

    public AppliedSettings Applied(ClusterDefinition definition)
        => _applied is { } known && known.Revision == definition.Settings.Revision
            ? known
            : _applied = AppliedSettings.Of(this, definition);

    /// <summary>The flags and variables that override some shared settings, by the names of those.</summary>
    public Dictionary<string, string> Overrides(SharedSettings shared)
    {
        try
        {
            return SettingOverrides.Of(Plan.Settings, shared.Values().ForNode(Plan.Node, Plan.Self.Folder));
        }
        catch (ClusterFileException)
        {
            // The start reports why they do not work on this host.
            return [];
        }
    }

    /// <summary>What a restart would apply; null for nothing.</summary>
    public string? RestartReason(LocalMember member, RaftStatus? replica) => member.Definition switch
    {
        _ when member.IsProvisional => null,
        var newest when Applied(newest).NeedsRestart => "the new settings",
        _ when LacksReplica(member) => "its new metadata replica",

        // A delayed step may have added a released replica to the group, whose quorum may now need it.
        _ when Plan.Db is not null && replica is not { Phase: RaftPhase.Running, Outside: false }
            && member.View.Find(member.Node) is { HasReplica: false, IsLeaving: false, IsReplicaRemoved: false }
            => "the move of its metadata replica",
        _ when !OwnsRoot && !AdmissionRules.AreSame(Root, member.Secrets.Root) => "the new root credentials",
        _ => member.Input.RestartReason(member, this),
    };
}

/// <summary>Shared settings with which a node could not start, and why.</summary>
internal sealed record RejectedSettings(string Revision, string Reason);
