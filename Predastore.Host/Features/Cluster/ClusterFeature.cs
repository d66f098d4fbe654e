using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Operate;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Cluster;

/// <summary>The hosts, disks, replicas and feature level of the cluster, and the reconciler that keeps them as defined.</summary>
internal sealed class ClusterFeature : NodeFeature
{
    private readonly NodeContext _context;
    private readonly CurrentCluster _cluster;
    private readonly ClusterNode _node;
    private readonly IReadOnlyList<Job> _memberJobs;
    private readonly ReconcilerJob _reconciler;

    public ClusterFeature(NodeContext context)
    {
        (_context, _cluster, _node) = (context, context.Cluster, context.Node);
        _memberJobs = context.Membership.Attach(
            new MemberNode(_node, context.Trust, _cluster.Take, new MemberAdmin(_cluster, _node).JoinAsync, context.Log));
        _reconciler = new ReconcilerJob(_cluster, _node, TimeProvider.System, context.Log);
    }

    private UpgradeAdmin Upgrades => new(_cluster, _node);

    public override IEnumerable<Problem> Problems()
        => _reconciler.Warnings().Select(text => ProblemKinds.ChangePending.Of(ProblemKinds.OfCluster, text));

    public override S3EndpointOptions Configure(S3EndpointOptions gateway)
        => gateway with { Hindrance = async cancel => (await Upgrades.StatusAsync(cancel)).Message };

    public override IEnumerable<AdminAction> Actions(Gate gate) => _context.WithNames(
    [
        NodeActions.List.By(async cancel => NodeListing.Of(await _context.Status.GetWithoutSurveyAsync(cancel))),
        .. new MemberAdmin(_cluster, _node).Actions(), .. _cluster.Membership.Actions,
        .. new ReplicaAdmin(_cluster, _node).Actions(), .. new RingAdmin(_cluster, _node).Actions(),
        .. new RedundancyAdmin(_node, new ClusterSteps(_cluster, _node)).Actions(), .. Upgrades.Actions(),
    ]);

    // Only a node with a replica can lead.
    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
        => _node.LeaderRows is { } rows
            ? [.. _memberJobs, _reconciler.Job, RowCounts.OfShapes(rows), RowCounts.OfTasks(rows)]
            : _memberJobs;
}
