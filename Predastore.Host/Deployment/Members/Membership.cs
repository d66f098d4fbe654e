using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Members;

/// <summary>Connects one run of a node with its definition, its membership port and the jobs of a member.</summary>
internal sealed partial class Membership(LocalMember member, MemberRun run, PeerContacts contacts, TimeProvider time)
    : IMembership
{
    private volatile MemberNode? _node;

    public LocalMember Member => member;

    public MemberRun Run => run;

    public MembershipPort Port { get; } = new(member, run, contacts, time);

    public TimeProvider Time => time;

    public bool IsFormed => !member.Input.IsSettingUp && (member.Definition.NeedsFormation
        ? !member.Definition.IsForming && HasDefinition
        : !(run.IsNewStore && member.IsProvisional && HasDefinition));

    public IReadOnlyList<string> SavedKeys => member.Definition.SavedKeys;

    public string? RecoveryKey => member.Definition.RecoveryKey;

    public bool CanRestoreBackups => member.Definition.CanRestore(MasterKey.NameOf(_node!.Node.Masters.Keys.Current.Id));

    private bool HasDefinition => _node is not null && Store.IsAvailable;

    public IDefinedCluster? Defined => HasDefinition
        ? new DefinedCluster(member, Store, Port.Gossip, _node!.Node.Store.FeatureLevel >= Feature.Reconciler)
        : null;

    public bool ShouldVote
        => member.Definition.Find(member.Node) is { HasReplica: true, IsLeaving: false, IsReplicaRemoved: false };

    public string? OtherCas => member.Input.OtherCas(member, time);

    public BackupTable? Backup => run.Applied(member.Definition).Backup;

    public IEnumerable<AdminAction> Actions => Port.Actions.All.Append(
        BackupActions.ClusterFile.By((_, output, cancel) => output.WriteAsync(ExportClusterFile(), cancel).AsTask()));

    private DefinitionStore Store => new(_node!.Node.Store, member);

    // Empty for a single server, and while every host has its own file.
    private byte[] ExportClusterFile()
        => member.Definition.HasMembershipPorts ? GeneratedClusterFile.TextOf(member.State, member.Authority) : [];

    public ClusterTrust? IssueCertificate()
        => run.Plan.OpensPeerPorts ? ClusterAuthority.Issue(member.Node, member.Authorities, time) : null;

    /// <summary>Opens the membership port before the node starts, because the hosts of a new cluster need it.</summary>
    /// <exception cref="StartupException">The port cannot be bound.</exception>
    public Task ListenAsync(CancellationToken cancel)
        => run.Plan.Self.Peers.MembershipPort is null ? Task.CompletedTask : Port.OpenAsync(cancel);

    /// <inheritdoc cref="RecoveryWatch.BeforeStart"/>
    public void FollowRecovery(Action<string> warn) => RecoveryWatch.BeforeStart(member, run.Plan, time.GetUtcNow(), warn);

    public IReadOnlyList<Job> Attach(MemberNode node)
    {
        _node = node;
        Port.Attach(node.Node);
        member.Changed += Apply;
        member.Publish();
        var upkeep = new MemberUpkeep(member, run, node, Port.Gossip, contacts, RestartAsync, time);
        node.Node.Reports.AddProblems(upkeep.Problems);
        List<Job> jobs
            = [new DefinitionSync(member, run, node.Node, time).Job, .. member.Input.Attach(this, node), .. upkeep.Jobs()];
        if (run.Plan.OpensPeerPorts)
            jobs.Add(new RecoveryWatch(member, node.Node, Port.Gossip, RestartAsync).Job);

        // The nodes that created the cluster raise its level, but all of them may have crashed before that.
        if (!member.IsProvisional && member.Definition.IsForming)
            jobs.Add(node.Node.Levels.RaiseNewCluster() with { Name = "completion of the formation" });
        return jobs;

        void Apply()
        {
            if (member.Input.MapOf(member) is var now && now.Nodes.Contains(member.Node))
                node.Apply(now);
        }
    }

    public Task RestartAsync(string reason)
    {
        if (_node is { } node)
            LogRestart(node.Log, reason);
        return run.Restart.CancelAsync();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node restarts to apply {Reason}")]
    private static partial void LogRestart(ILogger log, string reason);
}
