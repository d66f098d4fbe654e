using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Predastore.Actors.Hosting;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Predastore.Actors.Tests.Hosting;

public sealed class ActorLogSpecs
{
    [Fact]
    public void Node_that_stops_should_cause_no_warning()
    {
        // Akka keeps the type to itself.
        Type closed = typeof(RemoteActorRefProvider).Assembly.GetType("Akka.Remote.EndpointDisassociatedException", throwOnError: true)!;
        var cause = (Exception)Activator.CreateInstance(closed, "Disassociated")!;
        Assert.Equal(LogLevel.Debug, ActorLog.AkkaLevel(Failure(cause)));
        var late = new ActorInitializationException("Cluster node must not be terminated");
        Assert.Equal(LogLevel.Debug, ActorLog.AkkaLevel(Failure(new ActorInitializationException("in PreStart", late))));
        Assert.Equal(LogLevel.Warning, ActorLog.AkkaLevel(Failure(new InvalidOperationException("a fault"))));
    }

    private static Error Failure(Exception cause) => new(cause, "akka://predastore/system/endpointManager", typeof(OneForOneStrategy), cause.Message);
}
