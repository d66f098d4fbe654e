using System.Diagnostics.CodeAnalysis;
using Akka.Actor;

namespace Predastore.Actors.Hosting;

/// <summary>Runs a job for as long as this actor lives: as a singleton of the cluster, or beside the actor of a disk.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Akka ends actors by PostStop; a round may hold the token for longer")]
internal sealed class JobActor(BackgroundJobs jobs, Job job) : UntypedActor
{
    private readonly CancellationTokenSource _stopped = new();

    public static Props Props(BackgroundJobs jobs, Job job) => Akka.Actor.Props.Create(() => new JobActor(jobs, job));

    protected override void PreStart() => _ = jobs.RunAsync(job, _stopped.Token);

    protected override void PostStop() => _stopped.Cancel();

    protected override void OnReceive(object message) => Unhandled(message);
}
