using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Damage;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Damage;

/// <summary>The names of damaged and lost objects, and the decision what becomes of the lost ones.</summary>
internal sealed class DamageFeature(NodeContext context) : NodeFeature
{
    public override IEnumerable<AdminAction> Actions(Gate gate) => new DamageAdmin(
        gate, cancel => context.Node.Maintenance.InspectLossesAsync(cancel),
        ReplicationService.SourceRepairOf(gate, context.Node.Store)).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
        => context.Node.LeaderRows is { } rows ? [new LossSurveyJob(rows, TimeProvider.System, context.Log).Job] : [];
}
