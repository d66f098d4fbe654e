using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Predastore.Actors.Hosting.Partitions.Wire;

namespace Predastore.Actors.Hosting.Partitions;

/// <summary>
/// Sends a message to every partition now and then, on every storage node. These messages start the keepers, also on another node after one has died,
/// because the cluster does not remember them. Keepers move only when members or their own partitions change, so otherwise it
/// sends seldom.
/// </summary>
internal sealed class PartitionToucher(IActorRef region, TimeSpan interval, Func<long> stops) : UntypedActor, IWithTimers
{
    private const int TurnsAfterChange = 3;
    private const int QuietTurnsMax = 24;

    private int _quietTurns;
    private long _stops;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef region, TimeSpan interval, Func<long> stops) =>
        Akka.Actor.Props.Create(() => new PartitionToucher(region, interval, stops));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe<ClusterEvent.IMemberEvent>(Self);
        Context.System.EventStream.Subscribe<ClusterEvent.IReachabilityEvent>(Self);
        Timers.StartPeriodicTimer(Touch.Instance, Touch.Instance, TimeSpan.Zero, interval);
    }

    protected override void OnReceive(object message)
    {
        if (message is not Touch)
        {
            _quietTurns = 0;
            return;
        }

        long stopped = stops();
        (_stops, _quietTurns) = (stopped, stopped == _stops ? _quietTurns + 1 : 0);
        if (_quietTurns > TurnsAfterChange && _quietTurns % QuietTurnsMax != 0)
            return;
        for (uint partition = 0; partition < PartitionProtocol.Partitions; partition++)
            region.Tell(new TouchPartition { Partition = partition });
    }

    private sealed class Touch : INoSerializationVerificationNeeded
    {
        public static readonly Touch Instance = new();
    }
}
