using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Ends the actor system when most metadata nodes have quarantined it. They will never let it in again, and a node that was frozen does not always
/// notice that by itself. A quarantine by one peer is not enough: a node that thaws quarantines all healthy nodes before it leaves. If each of them
/// ended because of that, one frozen node would take down the whole cluster.
/// </summary>
internal sealed class QuarantineWatch(NodeSettings settings) : UntypedActor
{
    /// <summary>Quarantines count together only if they are no further apart than this.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, TimeSpan> _by = [];

    public static Props Props(NodeSettings settings) => Akka.Actor.Props.Create(() => new QuarantineWatch(settings));

    protected override void PreStart() => Context.System.EventStream.Subscribe<ThisActorSystemQuarantinedEvent>(Self);

    protected override void OnReceive(object message)
    {
        if (message is not ThisActorSystemQuarantinedEvent quarantined)
        {
            Unhandled(message);
            return;
        }

        HashSet<Address> voters = [.. settings.DbNodes.Select(node => settings.AkkaAddress(node))];
        if (!voters.Contains(quarantined.RemoteAddress)) return;
        TimeSpan now = Context.System.Scheduler.MonotonicClock;
        bool known = _by.TryGetValue(quarantined.RemoteAddress, out TimeSpan before) && now - before <= Window;
        _by[quarantined.RemoteAddress] = now;
        // The peer repeats this event for every message that it refuses.
        if (known) return;
        int votes = _by.Values.Count(at => now - at <= Window);
        _log.Warning("{0} has quarantined this node, as {1} of {2} metadata nodes have now", quarantined.RemoteAddress, votes, voters.Count);
        if (votes <= voters.Count / 2) return;
        _log.Warning("Most metadata nodes have quarantined this node; it rejoins with a new actor system");
        _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }
}
