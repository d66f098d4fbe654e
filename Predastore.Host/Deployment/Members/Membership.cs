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

/// <summary>Connects one run of a node with its membership port and its admin actions.</summary>
internal sealed class Membership(LocalMember member, MemberRun run, ClusterFlags flags, TimeProvider time)
    : IMembership, IPeerService
{
    private readonly Admissions _admissions = new(member, run.Root, time);
    private readonly bool _isNewStore = member is { IsProvisional: true, Definition.IsAlone: true, Directories.DataOf: null };
    private volatile MemberNode? _node;
    private PeerListener? _listener;

    /// <summary>The node, with this membership.</summary>
    public NodeOptions Options => run.Options with { Membership = this };

    public bool IsFormed => run.Setup is not { IsPending: true } && member.Definition switch
    {
        { IsAlone: true } => !(_isNewStore && member.IsProvisional && HasDefinition),
        { Import: not null } or { Members.Count: 1 } => true,
        _ => !_admissions.IsForming && HasDefinition,
    };

    private bool HasDefinition => _node is not null && Store.IsAvailable;

    public IDefinedCluster? Defined
        => HasDefinition ? new DefinedCluster(member, Store, Gossip, _node!.Node.Store.FeatureLevel >= Feature.Reconciler) : null;

    public MemberGossip Gossip => new(member, run, () => _node?.Node);

    public bool ShouldVote
        => member.Definition.Find(member.Node) is { HasReplica: true, IsLeaving: false, IsReplicaRemoved: false };

    public string? OtherCas => member.OtherCas(time);

    public ClusterAuthority Authority => member.Authority;

    public BackupTable? Backup => run.Applied(member.Definition).Backup;

    public IEnumerable<AdminAction> Actions => Shared.All.Append(
        BackupActions.ClusterFile.By((_, output, cancel) => output.WriteAsync(ExportClusterFile(), cancel).AsTask()));

    private MemberActions Shared => new(member, run, _node!.Node, Gossip);

    private DefinitionStore Store => new(_node!.Node.Store, member);

    // Empty for a single server, and while every host has its own file.
    private byte[] ExportClusterFile()
        => member.Definition.HasMembershipPorts ? GeneratedClusterFile.TextOf(member.State, member.Authority) : [];

    public ClusterTrust? IssueCertificate()
        => member.Definition.IsAlone ? null : ClusterAuthority.Issue(member.Node, member.Authorities, time);

    /// <summary>Opens the membership port before the node starts, because the hosts of a new cluster need it.</summary>
    /// <exception cref="StartupException">The port cannot be bound.</exception>
    public Task ListenAsync(CancellationToken cancel)
        => member is { File: null, Definition.IsAlone: false } ? OpenPortAsync(cancel) : Task.CompletedTask;

    /// <inheritdoc cref="RecoveryWatch.BeforeStart"/>
    public void FollowRecovery(Action<string> warn) => RecoveryWatch.BeforeStart(member, run.Options, time.GetUtcNow(), warn);

    public ValueTask ClosePortAsync() => _listener?.DisposeAsync() ?? ValueTask.CompletedTask;

    public IReadOnlyList<Job> Attach(MemberNode node)
    {
        _node = node;
        member.Changed += Apply;
        member.Publish();
        if (member.File is not null)
            Gossip.ServeDataPort(this);
        var sync = new DefinitionSync(member, run, node.Node, time) { IsAwaited = _isNewStore };
        var upkeep = new MemberUpkeep(member, run, node, Gossip, flags, time);
        node.Node.Reports.AddWarnings(upkeep.Warnings);

        Job[] recovery = member.Definition.IsAlone ? [] : [new RecoveryWatch(member, node.Node, Gossip, RestartAsync).Job];

        // The nodes that created the cluster raise its level, but all of them may have crashed before that.
        Job[] raise = !member.IsProvisional && _admissions.IsForming
            ? [node.Node.Levels.RaiseNewCluster() with { Name = "completion of the formation" }]
            : [];
        Job[] joins = member.File is null ? [] : [new JoinOffer(member, run, node, OpenPortAsync, time).Job];
        Job[] setup = run.Setup is null ? [] : [run.Setup.Attach(node, this)];
        return [sync.Job, .. recovery, .. joins, .. setup, .. upkeep.Jobs(), .. raise];

        void Apply()
        {
            if (member.WithMembers(member.File?.File ?? run.Options.Cluster) is var now && now.Nodes.Contains(member.Node))
                node.Apply(now);
        }
    }

    public Task RestartAsync(string reason)
    {
        if (_node is { } node)
            MemberUpkeep.LogRestart(node.Log, reason);
        return run.Restart.CancelAsync();
    }

    public (Scram? Credential, string Refusal) CredentialOf(string user) => user switch
    {
        _ when !member.Definition.HasMembershipPorts => (null, "it does not accept joins yet; run 's3d token' on it"),
        Scram.MemberUser => (member.Credential, ""),
        Scram.RootUser when !_admissions.IsForming => (null, Admissions.Formed),
        _ when JoinToken.OfId(user, member.Authority, member.Definition.Id) is { } token => (token.Credential(), ""),
        _ => flags.CredentialOf(user),
    };

    public async Task<PeerResponse> RespondAsync(string user, PeerRequest request, CancellationToken cancel)
    {
        if (user != Scram.MemberUser)
            return request.Applicant is { } applicant
                ? await _admissions.AdmitAsync(user, applicant, _node?.Node, cancel)
                : new PeerResponse("the request names no host");
        if (_node is not null && request is { Keys: not null } or { AsksSettings: true })
            return Shared.Respond(request);
        return new PeerResponse(Report: Gossip.Respond(request.Definition));
    }

    private async Task OpenPortAsync(CancellationToken cancel) => _listener ??=
        await PeerListener.StartAsync(run.Location.Contact with { Host = run.Options.ControlBind }, this, cancel);
}
