using Predastore.Actors.Hosting;
using Predastore.Http.Admin;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Replication;

/// <summary>Remotes, and the replication of buckets to and from them.</summary>
internal sealed class ReplicationFeature(NodeContext context) : NodeFeature
{
    public override S3EndpointOptions Configure(S3EndpointOptions gateway)
        => gateway with { LinkStore = context.Node.Store, Transfers = context.Node.Transfers };

    public override IEnumerable<AdminAction> Actions(Gate gate) =>
    [
        .. new RemoteAdmin(gate, new ReplicationPeers(gate.Masters, gate.Time).TestKeyAsync).Actions(),
        .. new ReplicationAdmin(gate).Actions(),
    ];

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
        => context.Node.LeaderRows is null ? [] : [gateway.Links!.Sender.Job];
}
