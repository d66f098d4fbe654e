using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Events;

/// <summary>Sends the events of buckets to their targets.</summary>
internal sealed class EventFeature(NodeContext context) : NodeFeature
{
    public static EventAdmin AdminOf(Gate gate) => new(gate, TargetAccess.Opener(gate.Masters));

    public override IEnumerable<Problem> Problems()
        => context.Node.LeaderRows is { } rows ? EventProblems.Of(rows, TimeProvider.System.GetUtcNow()) : [];

    public override IEnumerable<AdminAction> Actions(Gate gate) => AdminOf(gate).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => context.Node.LeaderRows is not { } rows ? [] :
    [
        new EventDispatcher(
            rows, TargetAccess.Opener(gateway.Gate.Masters), TimeProvider.System,
            context.Loggers.CreateLogger<EventDispatcher>()).Job,
    ];
}
