using Predastore.Actors.Hosting;
using Predastore.Actors.Rewind;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Rewind;

/// <summary>The history of deleted and overwritten objects, its locks, and the restores from it.</summary>
internal sealed class RewindFeature(NodeContext context) : NodeFeature
{
    private bool AllowsOverride => context.Plan.Of(NodeSetting.AllowsRewindOverride);

    // A new cluster gets its default with its feature level. That rises only once all nodes run, so until then it serves without.
    public override string? WaitsFor => context.Node.Levels.IsRaising
        && (!context.Plan.OpensPeerPorts || (context.HasJustStarted && context.ServingNodes == context.Plan.Cluster.Nodes.Count))
        ? "the new store is raising its feature level"
        : null;

    public override IEnumerable<AdminAction> Actions(Gate gate) => new RewindAdmin(gate, AllowsOverride).Actions();

    public override IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions)
        => AllowsOverride ? actions : RewindLockGuard.Protect(actions, context.Node.Store);

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => context.Node.LeaderRows is { } rows
        ? [RestoreJob.Of(rows, context.Node.Store.ExecuteAsync, new RestoreStarters(gateway.Gate).FindDenialAsync)]
        : [];
}
