using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Members;

/// <summary>Connects one run of a node with its definition, its membership port and the jobs of a member.</summary>
internal sealed partial class Membership(LocalMember member, MemberRun run, ClusterFlags flags, TimeProvider time) : IMembership
{
    private readonly MembershipPort _port = new(member, run, flags, time);
    private readonly bool _isNewStore = member is { IsProvisional: true, Definition.IsAlone: true, Directories.DataOf: null };
    private volatile MemberNode? _node;

    /// <summary>The node, with this membership.</summary>
    public NodeOptions Options => run.Options with { Membership = this };

    public bool IsFormed => run.Setup is not { IsPending: true } && member.Definition switch
    {
        { IsAlone: true } => !(_isNewStore && member.IsProvisional && HasDefinition),
        { Import: not null } or { Members.Count: 1 } => true,
        _ => !member.Definition.IsForming && HasDefinition,
    };

    private bool HasDefinition => _node is not null && Store.IsAvailable;

    public IDefinedCluster? Defined => HasDefinition
        ? new DefinedCluster(member, Store, _port.Gossip, _node!.Node.Store.FeatureLevel >= Feature.Reconciler)
        : null;

    public bool ShouldVote
        => member.Definition.Find(member.Node) is { HasReplica: true, IsLeaving: false, IsReplicaRemoved: false };

    public string? OtherCas => member.OtherCas(time);

    public BackupTable? Backup => run.Applied(member.Definition).Backup;

    public IEnumerable<AdminAction> Actions => _port.Actions.All.Append(
        BackupActions.ClusterFile.By((_, output, cancel) => output.WriteAsync(ExportClusterFile(), cancel).AsTask()));

    private DefinitionStore Store => new(_node!.Node.Store, member);

    // Empty for a single server, and while every host has its own file.
    private byte[] ExportClusterFile()
        => member.Definition.HasMembershipPorts ? GeneratedClusterFile.TextOf(member.State, member.Authority) : [];

    public ClusterTrust? IssueCertificate()
        => member.Definition.IsAlone ? null : ClusterAuthority.Issue(member.Node, member.Authorities, time);

    /// <summary>Opens the membership port before the node starts, because the hosts of a new cluster need it.</summary>
    /// <exception cref="StartupException">The port cannot be bound.</exception>
    public Task ListenAsync(CancellationToken cancel)
        => member.IsClusteredServer ? _port.OpenAsync(cancel) : Task.CompletedTask;

    /// <inheritdoc cref="RecoveryWatch.BeforeStart"/>
    public void FollowRecovery(Action<string> warn) => RecoveryWatch.BeforeStart(member, run.Options, time.GetUtcNow(), warn);

    public ValueTask ClosePortAsync() => _port.CloseAsync();

    public IReadOnlyList<Job> Attach(MemberNode node)
    {
        _node = node;
        _port.Attach(node.Node);
        member.Changed += Apply;
        member.Publish();
        if (member.File is not null)
            _port.Gossip.ServeDataPort(_port);
        var sync = new DefinitionSync(member, run, node.Node, time) { IsAwaited = _isNewStore };
        var upkeep = new MemberUpkeep(member, run, node, _port.Gossip, flags, RestartAsync, time);
        node.Node.Reports.AddWarnings(upkeep.Warnings);

        List<Job> jobs = [sync.Job];
        if (!member.Definition.IsAlone)
            jobs.Add(new RecoveryWatch(member, node.Node, _port.Gossip, RestartAsync).Job);
        if (member.File is not null)
            jobs.Add(new JoinOffer(member, run, node, _port.OpenAsync, time).Job);
        if (run.Setup is { } setup)
            jobs.Add(setup.Attach(node, this));
        jobs.AddRange(upkeep.Jobs());

        // The nodes that created the cluster raise its level, but all of them may have crashed before that.
        if (!member.IsProvisional && member.Definition.IsForming)
            jobs.Add(node.Node.Levels.RaiseNewCluster() with { Name = "completion of the formation" });
        return jobs;

        void Apply()
        {
            if (member.WithMembers(member.File?.File ?? run.Options.Cluster) is var now && now.Nodes.Contains(member.Node))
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
