using Predastore.Actors.Raft;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;

namespace Predastore.Host.Deployment.Members;

/// <summary>What a node was started with. To change any of it, the node restarts within its process.</summary>
/// <param name="Options">The node.</param>
/// <param name="Location">Where it runs.</param>
/// <param name="Root">The root key that it accepts.</param>
/// <param name="OwnsRoot">False if it takes that key from the other hosts.</param>
/// <param name="Settings">The shared settings in use.</param>
/// <param name="Rejected">Newer settings with which it could not start.</param>
/// <param name="Restart">Stops the node, so that it starts again.</param>
internal sealed record MemberRun(
    NodeOptions Options, MemberLocation Location, RootKey Root, bool OwnsRoot, SharedSettings Settings,
    RejectedSettings? Rejected, CancellationTokenSource Restart)
{
    private volatile AppliedSettings? _applied;

    /// <summary>Null if this host has no file with settings.</summary>
    public OwnSettings? Own { get; init; }

    /// <summary>Null for a node of a cluster file.</summary>
    public DirectorySetup? Setup { get; init; }

    /// <summary>Null unless this host has joined nodes with cluster files.</summary>
    public JoinTerms? Terms { get; init; }

    /// <summary>Between two rounds of the member's jobs.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(Options.IsDevelopment ? 1 : 3);

    public bool LacksReplica(LocalMember member) => Options.Db is null && member.View.Find(member.Node) is { HasReplica: true };

    public AppliedSettings Applied(ClusterDefinition definition)
        => _applied is { } known && known.Revision == definition.Settings.Revision
            ? known
            : _applied = AppliedSettings.Of(this, definition);

    /// <summary>What a restart would apply; null for nothing.</summary>
    public string? RestartReason(LocalMember member, RaftStatus? replica) => member.Definition switch
    {
        _ when member.IsProvisional => null,
        var newest when Applied(newest).NeedsRestart => "the new settings",
        _ when LacksReplica(member) => "its new metadata replica",

        // A delayed step may have added a released replica to the group, whose quorum may now need it.
        _ when Options.Db is not null && replica is not { Phase: RaftPhase.Running, Outside: false }
            && member.View.Find(member.Node) is { HasReplica: false, IsLeaving: false, IsReplicaRemoved: false }
            => "the move of its metadata replica",
        _ when !OwnsRoot && !AdmissionRules.AreSame(Root, member.Secrets.Root) => "the new root credentials",
        { Import.Joins: { } terms } newest when Terms is not null && (terms with { Node = Terms.Node } != Terms
            || !FileAccounts.AreSame(Options.Cluster.Auths, FileAccounts.InForce(member.Secrets.Accounts, newest, Root)))
            => "the settings and access keys of the cluster files",
        _ => null,
    };
}

/// <summary>Shared settings with which a node could not start, and why.</summary>
internal sealed record RejectedSettings(string Revision, string Reason);
