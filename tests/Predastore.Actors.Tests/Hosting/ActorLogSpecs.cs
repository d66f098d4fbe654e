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
        Assert.Equal(LogLevel.Debug, ActorLog.AkkaLevel(Failure(cause), () => false));
        Error late = Failure(new ActorInitializationException("in PreStart", new InvalidOperationException("any text")));
        Assert.Equal(LogLevel.Debug, ActorLog.AkkaLevel(late, hasLeftCluster: () => true));
        Assert.Equal(LogLevel.Warning, ActorLog.AkkaLevel(late, hasLeftCluster: () => false));
        Assert.Equal(LogLevel.Warning, ActorLog.AkkaLevel(Failure(new InvalidOperationException("a fault")), () => true));
    }

    private static Error Failure(Exception cause) => new(cause, "akka://predastore/system/endpointManager", typeof(OneForOneStrategy), cause.Message);
}
