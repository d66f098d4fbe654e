using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using Predastore.Actors.Hosting;
using Predastore.Actors.Remoting;
using Predastore.Actors.Topology.Wire;

namespace Predastore.Actors.Topology;

/// <summary>
/// Builds the <see cref="TopologyView"/> of its node from cluster membership, reachability and lost connections. When a process dies, its connections
/// break within milliseconds, while the failure detector needs seconds. So a lost connection makes the node suspect at once, and any sign of life
/// ends the suspicion. Membership calls a node unreachable if any member cannot reach it. This node still uses it while it answers this node. A
/// member that answers nobody for a while is removed from the cluster.
/// </summary>
internal sealed partial class TopologyActor : UntypedActor, IWithTimers
{
    // Long enough for a handshake on a busy machine, because an aborted handshake costs as much and gives no answer.
    private static readonly TimeSpan AsideTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ProbeAgainAfter = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan TroubleIntervalMin = TimeSpan.FromMilliseconds(400);

    // Longer than the interruptions of a flapping link, and longer than Akka.Remote holds back a dial.
    private static readonly TimeSpan RelinkAfter = TimeSpan.FromSeconds(8);

    // If two nodes have quarantined each other, only one has to leave. The one with the lower number waits until the other should be back.
    private static readonly TimeSpan LeaveLaterAfter = 3 * RelinkAfter;

    /// <summary>Name of this actor under <c>/user</c>, the same on every node.</summary>
    public const string Name = "topology";

    private readonly NodeTopology _topology;
    private readonly NodeSettings _settings;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private readonly Islands _islands;
    private readonly Dictionary<uint, Seen> _seen = [];
    private readonly HashSet<uint> _asking = [];
    private readonly Dictionary<uint, TimeSpan> _probed = [];
    private readonly Answers _answers;
    private readonly LostMembers _lost;
    private readonly Dictionary<Incarnation, TimeSpan> _cutOff = [];
    private readonly HashSet<Incarnation> _quarantined = [];

    public TopologyActor(NodeTopology topology)
    {
        _topology = topology;
        _settings = topology.Settings;
        _islands = new Islands(_settings.DbNodes);
        _answers = new Answers(2 * ProbeInterval);
        _lost = new LostMembers(StableAfter);
        _farewell = new Farewell(_settings.Node, AnswerHolds);
        IActorRef self = Self;
        _onLeft = () => self.Tell(LeaveTick.Instance);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan ProbeInterval => Context.System.Settings.Config.GetTimeSpan("predastore.topology.probe-interval");

    private static TimeSpan StableAfter => Context.System.Settings.Config.GetTimeSpan("predastore.downing.stable-after");

    // While a member is unreachable, each asks all others this often. Many nodes ask less often, or the questions would keep them
    // from answering. Each is still asked several times before a silent one is removed.
    private TimeSpan TroubleInterval => TimeSpan.FromTicks(Math.Max(
        TroubleIntervalMin.Ticks, Math.Min(StableAfter.Ticks / 4, TroubleIntervalMin.Ticks * _settings.Nodes.Count / 4)));

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private Incarnation Me => new() { Node = _settings.Node, Uid = _cluster.SelfUniqueAddress.Uid };

    public static Props Props(NodeTopology topology) => Akka.Actor.Props.Create(() => new TopologyActor(topology));

    protected override void PreStart()
    {
        _topology.Attach((ExtendedActorSystem)Context.System);
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsSnapshot,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe<DisassociatedEvent>(Self);
        Context.System.EventStream.Subscribe<AssociatedEvent>(Self);
        Context.System.EventStream.Subscribe<QuarantinedEvent>(Self);
        Timers.StartPeriodicTimer(ProbeTick.Instance, ProbeTick.Instance, ProbeInterval);
        WatchLeaving();
        if (Context.System.Scheduler is SleepingScheduler scheduler)
            scheduler.Skips = new MembershipTicks(() => _cluster.State, _cluster.FailureDetector.IsAvailable).Skips;
    }

    protected override void PostStop()
    {
        _topology.Left -= _onLeft;
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.CurrentClusterState state:
                foreach (Member member in state.Members) _members[member.UniqueAddress] = member;
                foreach (Member member in state.Unreachable) Unreachable(member);
                Publish();
                break;
            case ClusterEvent.MemberRemoved removed:
                _members.Remove(removed.Member.UniqueAddress);
                _quarantined.Remove(IncarnationOf(removed.Member));
                _unreachable.Remove(removed.Member.UniqueAddress);
                Publish();
                break;
            case ClusterEvent.IMemberEvent changed:
                _members[changed.Member.UniqueAddress] = changed.Member;
                Publish();
                break;
            case ClusterEvent.UnreachableMember unreachable:
                Unreachable(unreachable.Member);
                Publish();
                break;
            case ClusterEvent.ReachableMember reachable:
                _unreachable.Remove(reachable.Member.UniqueAddress);
                Publish();
                break;
            case DisassociatedEvent lost:
                ConnectionLost(lost.RemoteAddress);
                break;
            case AssociatedEvent connected:
                if (NodeAt(connected.RemoteAddress) is { } peer) _topology.Found(peer);
                break;
            case QuarantinedEvent refused:
                if (_members.TryGetValue(new UniqueAddress(refused.Address, refused.Uid), out Member? known)) _quarantined.Add(IncarnationOf(known));
                break;
            case ProbeTick:
                // A member may have been there before the cluster file of this node had it.
                Publish();
                ProbeAbsent();
                break;
            case TroubleTick:
                LookForLost();
                break;
            case LeaveTick:
                SayFarewell();
                break;
            case Probe probe:
                Answer(probe);
                break;
            case Aside { Probe: var probe, Node: var node }:
                _asking.Remove(node);
                if (probe is not null) YieldIfApart(probe);
                break;
            case ProbeReply reply:
                Answered(reply);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ConnectionLost(Address address)
    {
        if (NodeAt(address) is not { } node || node == _settings.Node) return;
        _topology.Lost(node);

        // Ask the node at once, because one of two connections to a healthy node may end, and its answer then ends the suspicion within a
        // millisecond. If the node is gone, the probe fails as another lost connection. Do not ask again at once then, or this loop would use a whole
        // core: the next tick asks.
        TimeSpan now = Now;
        if (_probed.TryGetValue(node, out TimeSpan before) && now - before < ProbeAgainAfter) return;
        _probed[node] = now;
        Selection(node).Tell(NewProbe());
    }

    private void Answer(Probe probe)
    {
        if (probe.Sender is null || !_settings.Nodes.ContainsKey(probe.Sender.Node)) return;
        if (probe.Leaving) _topology.Leaves(probe.Sender);
        Sender.Tell(new ProbeReply
        {
            Sender = Me,
            Heard = { _answers.All(Now) },
            Usable = { UsableNodes() },
            Leaving = _topology.IsSelfLeaving,
            CutOff = _topology.Links.IsCutOff,
        });
        if (!probe.AnswerOnly) YieldIfApart(probe);
    }

    private void Answered(ProbeReply reply)
    {
        if (reply.Sender is null || !_settings.Nodes.ContainsKey(reply.Sender.Node)) return;
        _topology.Found(reply.Sender.Node);
        _answers.Take(reply, _members.Values.Any(member => IsSettled(member) && IncarnationOf(member).Equals(reply.Sender)), Now);
        if (_unreachable.Count > 0) Publish();
        if (_topology.IsSelfLeaving) Spare(reply);
    }

    private void Unreachable(Member member)
    {
        _unreachable.Add(member.UniqueAddress);
        if (!Timers.IsTimerActive(TroubleTick.Instance))
            Timers.StartPeriodicTimer(TroubleTick.Instance, TroubleTick.Instance, TimeSpan.Zero, TroubleInterval);
    }

    private void LookForLost()
    {
        // Publish again, because answers expire.
        Publish();
        MemberSight[] sights =
            [.. _members.Values.Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting)).Select(See)];
        foreach (UniqueAddress lost in _lost.Look(Now, _cluster.SelfUniqueAddress, sights))
        {
            if (lost.Equals(_cluster.SelfUniqueAddress))
                _log.Warning("This node cannot reach a majority of the members; it leaves the cluster and rejoins");
            else
                _log.Warning("Removing {0} from the cluster, because it does not respond to any node", lost.Address);
            _cluster.Down(lost.Address);
        }

        MendLinks();
        if (_unreachable.Count == 0)
        {
            Timers.Cancel(TroubleTick.Instance);
            return;
        }

        var ask = new Probe { Sender = Me, AnswerOnly = true };
        foreach (uint node in _settings.Nodes.Keys.Where(node => node != _settings.Node && _topology.View.Nodes.GetValueOrDefault(node) is { Uid: not 0 }))
            Selection(node).Tell(ask);
    }

    // If both sides dial at once after a cut link, Akka.Remote may keep connections on which nobody listens, and never notices. It also never talks
    // again to a node that it has quarantined. The other members hear both nodes, so neither counts as lost, and while both stay the cluster admits
    // nobody.
    private void MendLinks()
    {
        Incarnation[] cutOff = [.. _members.Values.Where(IsUnreachable).Select(IncarnationOf).Where(who => !_answers.HasAnswered(who, Now) && _answers.IsHeard(who, Now))];
        foreach (Incarnation back in _cutOff.Keys.Except(cutOff).ToArray())
            _cutOff.Remove(back);
        foreach (Incarnation who in cutOff)
        {
            bool quarantined = _quarantined.Contains(who);
            TimeSpan patience = quarantined && _settings.Node < who.Node ? LeaveLaterAfter : RelinkAfter;
            if (_cutOff.TryAdd(who, Now) || Now - _cutOff[who] < patience) continue;
            _cutOff[who] = Now;
            if (quarantined)
            {
                _log.Warning("This node has quarantined node {0}, which still responds to others; "
                    + "this node leaves the cluster and rejoins", who.Node);
                _cluster.Down(_cluster.SelfAddress);
                return;
            }

            _log.Warning("Node {0} responds to other nodes but not to this one; reopening the connections to it", who.Node);
            if (((ExtendedActorSystem)Context.System).Provider is IRemoteActorRefProvider remote)
                _ = remote.Transport.ManagementCommand(new EndLinks(who.Node), CancellationToken.None);
        }
    }

    private MemberSight See(Member member) => new(
        member.UniqueAddress,
        IsSettled(member),
        Votes: member.HasRole(NodeRoles.Db),
        Silent: IsUnreachable(member) && !_answers.IsHeard(IncarnationOf(member), Now));

    private static bool IsSettled(Member member) => member.Status is MemberStatus.Up or MemberStatus.Leaving;

    // Akka never reports that others cannot reach this node itself.
    private bool IsUnreachable(Member member) => _unreachable.Contains(member.UniqueAddress);

    private Incarnation IncarnationOf(Member member) =>
        new() { Node = NodeAt(member.Address) ?? 0, Uid = member.UniqueAddress.Uid };

    private uint? NodeAt(Address address) => _settings.NodeAt(address.Host, address.Port);

    private void YieldIfApart(Probe probe)
    {
        if (!_islands.MustYield(Me, UpMembers(), probe)) return;
        _log.Warning(
            "Node {0} formed a separate cluster from the same cluster file; "
                + "this node leaves its own and joins that one", probe.Sender.Node);
        _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private void ProbeAbsent()
    {
        Probe? probe = null;
        TopologyView view = _topology.View;
        foreach (uint node in _settings.Nodes.Keys)
        {
            if (node == _settings.Node || (view.IsAlive(node) && !_topology.IsLost(node))) continue;
            Selection(node).Tell(probe ??= NewProbe());
            if (view.IsAlive(node)) continue;
            // Only a member can be separated from others. A starting node is busy enough with its handshakes.
            if (_settings.ProbeAside is { } ask && view.Nodes[_settings.Node].Up && _asking.Add(node)) _ = AskAsideAsync(ask, node, Self);
        }
    }

    // Two systems that have quarantined each other never talk again over Akka.Remote. Each would stay alone until an operator restarts it.
    private static async Task AskAsideAsync(Func<uint, CancellationToken, Task<byte[]>> ask, uint node, IActorRef self) =>
        self.Tell(new Aside(node, await SeedFinder.AskAsync(ask, node, AsideTimeout, CancellationToken.None).ConfigureAwait(false)));

    private Probe NewProbe() => new() { Sender = Me, Members = { UpMembers() } };

    private List<Incarnation> UpMembers() =>
        [.. _topology.View.Nodes.Values.Where(node => node.Up).Select(node => new Incarnation { Node = node.Node, Uid = node.Uid })];

    private ActorSelection Selection(uint node) =>
        Context.ActorSelection(new RootActorPath(_settings.AkkaAddress(node)) / "user" / Name);

    private void Publish()
    {
        _islands.Know(_members.Values.Select(IncarnationOf));
        _topology.Update(_settings.Nodes.Keys.Select(Look));
        foreach (NodeView node in _topology.View.Nodes.Values.Where(node => node.Node != _settings.Node))
            Report(node.Node, node.Alive ? Seen.Up : node.Up ? Seen.Unreachable : Seen.Gone);
    }

    private enum Seen
    {
        Gone,
        Up,
        Unreachable,
    }

    // Do not report a node that was never there.
    private void Report(uint node, Seen seen)
    {
        Seen before = _seen.GetValueOrDefault(node, Seen.Gone);
        _seen[node] = seen;

        // A node that stops loses sight of all others, although they stay.
        if (seen == before || (seen == Seen.Gone && _topology.IsSelfLeaving))
            return;
        if ((seen == Seen.Up ? _topology.Absences.Came(node) : _topology.Absences.Went(node, seen != Seen.Gone)) is { } warning)
            _log.Warning("{0}", warning);
        else if (seen == Seen.Up)
            _log.Info("Node {0} is up", node);
    }

    private NodeView Look(uint node)
    {
        Address address = _settings.AkkaAddress(node);
        // For a while a restarted node appears twice: with its old system, which is leaving, and with the new one.
        Member? member = _members.Values
            .Where(m => m.Address.Equals(address) && NodeRoles.TryNumber(m.Roles, out uint number) && number == node)
            .OrderByDescending(m => m.Status is MemberStatus.Up or MemberStatus.WeaklyUp)
            .FirstOrDefault();
        if (member is null) return _topology.Absent(node);
        bool reachable = !IsUnreachable(member) || _answers.HasAnswered(IncarnationOf(member), Now);
        return _topology.Absent(node) with
        {
            Roles = [.. member.Roles.Order(StringComparer.Ordinal)],
            Up = member.Status is MemberStatus.Up or MemberStatus.WeaklyUp,
            Reachable = reachable,
            IsHeardByOthers = !reachable && _answers.IsHeard(IncarnationOf(member), Now),
            Uid = member.UniqueAddress.Uid,
        };
    }

    private sealed record Aside(uint Node, Probe? Probe) : INoSerializationVerificationNeeded;

    private sealed class TroubleTick : INoSerializationVerificationNeeded
    {
        public static readonly TroubleTick Instance = new();
    }

    private sealed class ProbeTick : INoSerializationVerificationNeeded
    {
        public static readonly ProbeTick Instance = new();
    }
}
