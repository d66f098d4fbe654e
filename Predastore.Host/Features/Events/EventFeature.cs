using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Alerts;
using Predastore.Http.Admin.Events;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Events;

/// <summary>Sends the events of buckets to their targets.</summary>
internal sealed class EventFeature(NodeContext context, IAlertDelivery alerts) : NodeFeature
{
    private volatile NotifyVariableJob? _start;

    public override string? WaitsFor
        => context.Plan.Self.EventTargets.Count == 0 || _start is { IsPending: false } ? null : "it is storing its event targets";

    public static EventAdmin AdminOf(Gate gate) => new(gate, TargetAccess.Opener(gate.Masters));

    public override IEnumerable<Problem> Problems()
        => context.Node.LeaderRows is { } rows ? EventProblems.Of(rows, TimeProvider.System.GetUtcNow()) : [];

    public override IEnumerable<AdminAction> Actions(Gate gate) => new EventAdmin(gate, TargetAccess.Opener(gate.Masters))
    {
        Redirected = new AlertAdmin(gate, alerts).TellRedirectAsync,
    }.Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        Gate gate = gateway.Gate;
        if (context.Node.LeaderRows is { } rows)
        {
            SinkOpener open =
                NotifyVariables.WithoutSwitchedOff(TargetAccess.Opener(gate.Masters), context.Plan.Self.EventTargets);
            yield return new EventDispatcher(
                rows, open, TimeProvider.System, context.Loggers.CreateLogger<EventDispatcher>(),
                gate.Identities.File.FindKeyIdOf).Job;
        }

        if (context.Plan.Self.EventTargets is { Count: > 0 } targets)
        {
            _start = new NotifyVariableJob(gate, new AdminActions(Actions(gate)), targets, () => context.HasJoined);
            yield return _start.Job;
        }
    }
}
